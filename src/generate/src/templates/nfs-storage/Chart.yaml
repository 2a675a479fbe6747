<% include "shared/chart-head" %>
  artifacthub.io/category: storage
  artifacthub.io/prerelease: "<< prerelease >>"
  artifacthub.io/operator: "false"
<% if not isOffering %>
  artifacthub.io/changes: |
    - kind: added
      description: StorageClass and provisioner that create a directory per PVC on an NFS export
    - kind: added
      description: Data is retained on the NFS server by default
    - kind: added
      description: The provisioner meets the `restricted` Pod Security Standard and has least-privilege RBAC
<% endif %>
  artifacthub.io/images: |
    - name: nfs-subdir-external-provisioner
      image: << provisionerImage >>
      platforms:
        - linux/amd64
        - linux/arm64
  artifacthub.io/links: |
    - name: Provisioner source code
      url: https://github.com/kubernetes-sigs/nfs-subdir-external-provisioner
<% include "shared/chart-tail" %>
