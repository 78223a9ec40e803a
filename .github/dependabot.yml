# The Go modules pin the versions of etcd and Kubernetes that the tests compare with, so they are updated by hand.
version: 2
updates:
  - package-ecosystem: npm
    directories: [/]
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    groups:
      small: {update-types: [minor, patch]}
  - package-ecosystem: docker
    directories: [/]
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/tools]
    schedule: {interval: monthly}
    cooldown: {default-days: 7}
  - package-ecosystem: pip
    directories: [/hack/site]
    schedule: {interval: monthly}
    cooldown: {default-days: 7}
