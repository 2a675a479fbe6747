{{- include "nfs-storage@0.8.0.prepare" . -}}
{{/* The storage class that claims name. */}}
{{- $class := .Values.storageClass }}
{{- $annotations := merge (dict "storageclass.kubernetes.io/is-default-class" (toString $class.isDefault)) .Values.commonAnnotations }}
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge
        (dict "isClusterScoped" true "name" (include "nfs-storage@0.8.0.className" $ | quote) "userAnnotations" $annotations) $) |
      nindent 2 }}
provisioner: {{ include "nfs-storage@0.8.0.provisionerName" . }}
reclaimPolicy: {{ $class.reclaimPolicy }}
volumeBindingMode: {{ $class.volumeBindingMode }}
allowVolumeExpansion: {{ $class.allowVolumeExpansion }}
{{- with .Values.nfs.mountOptions }}
mountOptions:
  {{- range . }}
  - {{ . | quote }}
  {{- end }}
{{- end }}
parameters:
  # The provisioner archives what it is not told to delete or to retain.
  {{- if eq $class.reclaimPolicy "Retain" }}
  onDelete: retain
  {{- else if eq $class.onDelete "Archive" }}
  archiveOnDelete: "true"
  {{- else }}
  onDelete: {{ lower $class.onDelete }}
  {{- end }}
  {{- with $class.pathPattern }}
  pathPattern: {{ . | quote }}
  {{- end }}
