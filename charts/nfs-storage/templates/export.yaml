{{- include "nfs-storage.prepare" . -}}
{{/* The exported directory, for the provisioner itself. An NFS volume in the pod would be a volume that the pod security standard
     `restricted` forbids, and could have no mount options. */}}
{{- $name := include "nfs-storage.fullName" . }}
apiVersion: v1
kind: PersistentVolume
metadata:
  name: {{ include "nfs-storage.clusterName" $ }}
  labels:
    {{- include "nfs-storage.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "nfs-storage.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  accessModes:
    - ReadWriteMany
  storageClassName: ""
  volumeName: {{ include "nfs-storage.clusterName" . }}
  resources:
    requests:
      storage: 1Mi
