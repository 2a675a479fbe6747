# Helm 4 plugin. Install it with `helm plugin install DIRECTORY` (helm-plugin/ in a release archive, hooks/post-render in a
# checkout), then pass `--post-renderer midships` to Helm.
apiVersion: v1
type: postrenderer/v1
name: midships
version: 0.8.0
runtime: subprocess
runtimeConfig:
  platformCommand:
    - command: ${HELM_PLUGIN_DIR}/post-render
