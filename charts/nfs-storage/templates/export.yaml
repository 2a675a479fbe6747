{{- include "nfs-storage@0.8.0.prepare" . -}}
{{/* The exported directory, for the provisioner itself. An NFS volume in the pod would be a volume that the pod security standard
     `restricted` forbids, and could have no mount options. */}}
{{- $name := include "nfs-storage@0.8.0.fullName" . }}
apiVersion: v1
kind: PersistentVolume
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "isClusterScoped" true "name" (include "nfs-storage@0.8.0.clusterName" $)) $) | nindent 2 }}
spec:
  # A claim has to ask for something; nothing measures it.
  capacity:
    storage: 1Mi
  accessModes:
    - ReadWriteMany
  persistentVolumeReclaimPolicy: Retain
  storageClassName: ""
  claimRef:
    apiVersion: v1
    kind: PersistentVolumeClaim
    namespace: {{ .Release.Namespace | quote }}
    name: {{ $name }}
  {{- with .Values.nfs.mountOptions }}
  mountOptions:
    {{- range . }}
    - {{ . | quote }}
    {{- end }}
  {{- end }}
  nfs:
    server: {{ .Values.nfs.server | quote }}
    path: {{ .Values.nfs.path | quote }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "name" $name) $) | nindent 2 }}
spec:
  accessModes:
    - ReadWriteMany
  storageClassName: ""
  volumeName: {{ include "nfs-storage@0.8.0.clusterName" . }}
  resources:
    requests:
      storage: 1Mi
