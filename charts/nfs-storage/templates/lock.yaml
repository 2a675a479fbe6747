{{- include "nfs-storage@0.8.0.prepare" . -}}
{{/* Removes the provisioner's lock after an uninstall: the provisioner has made it, so that Helm does not know it. With a Service
     Kubernetes deletes the Endpoints of its name, which the lock is; so a Service of that name is made and deleted, when no pod has
     the right any more to make the lock again. */}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "nfs-storage@0.8.0.lockName" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "nfs-storage@0.8.0.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-delete
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with .Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  clusterIP: None
