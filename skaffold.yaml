# `skaffold dev` runs the working tree in the namespace replog-dev, and follows its changes (docs/start/kubernetes.md).
apiVersion: skaffold/v4beta13
kind: Config
metadata:
  name: replog
build:
  local:
    push: false
  artifacts:
    - image: replog
      docker:
        dockerfile: src/dev/Dockerfile
      sync:
        # With these rules a change of a source runs the hook, and builds no image.
        manual:
          - src: src/main/**
            dest: /scratch/synced
          - src: client/java/src/main/java/**
            dest: /scratch/synced
        hooks:
          after:
            - host:
                command: [src/dev/hook, update]
deploy:
  helm:
    releases:
      # Skaffold uninstalls this release when it ends, so it shares neither name nor namespace with an installed log.
      - name: replog-dev
        namespace: replog-dev
        chartPath: helm/replog
        skipBuildDependencies: true
        valuesFiles:
          - k8s/kind-values.yaml
          - k8s/skaffold-values.yaml
        setValueTemplates:
          image.repository: "{{.IMAGE_REPO_replog}}"
          image.tag: "{{.IMAGE_TAG_replog}}"
    hooks:
      before:
        - host:
            command: [src/dev/hook, prepare]
      after:
        # new pods have the classes of the image, without the edits since its build
        - host:
            command: [src/dev/hook, update]
portForward:
  - resourceType: service
    resourceName: replog-dev
    namespace: replog-dev
    port: 8080
    localPort: 8080
  - resourceType: service
    resourceName: replog-dev-read
    namespace: replog-dev
    port: 8080
    localPort: 8081
