# Generated from the schemas by `make generate`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configurations:
  - references.yaml
patches:
  - target:
      kind: Deployment
      labelSelector: app.kubernetes.io/name=raftsman,app.kubernetes.io/component=operator
    patch: |
      - op: test
        path: /spec/template/spec/containers/0/name
        value: operator
      - op: copy
        from: /spec/template/spec/containers/0/image
        path: /spec/template/metadata/annotations/raftsman.dev~1member-image
  - target:
      kind: Deployment
      labelSelector: app.kubernetes.io/name=raftsman,app.kubernetes.io/component=operator
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: any
      spec:
        template:
          spec:
            containers:
              - name: operator
                env:
                  - name: RAFTSMAN_IMAGE
                    value: null
                    valueFrom:
                      fieldRef:
                        fieldPath: metadata.annotations['raftsman.dev/member-image']
