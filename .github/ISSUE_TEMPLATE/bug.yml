name: Bug report
description: Raftsman does something wrong. Report vulnerabilities in private, under "Security".
labels: [bug]
body:
  - type: textarea
    id: story
    attributes:
      label: What happened?
      description: Say what you did, what you expected, what happened, and when. If data are lost or at risk, say that first.
    validations: {required: true}
  - type: textarea
    id: versions
    attributes:
      label: Versions
      description: The output of `kubectl raftsman version` and `kubectl version`.
      render: text
    validations: {required: true}
  - type: textarea
    id: bundle
    attributes:
      label: Support bundle
      description: >-
        Attach the file from `kubectl raftsman support-bundle CLUSTER --namespace NAMESPACE`. Run it soon: Kubernetes deletes events after an hour.
        Read it first, since it has names and addresses. Never attach an archive, a data directory or a Secret.
