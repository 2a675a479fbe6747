{{- include "nfs-storage.prepare" . -}}
{{/* Nobody connects to the provisioner: it calls the API server and listens to nobody. */}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "nfs-storage.fullName" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "nfs-storage.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "nfs-storage.fullName" . }}
      midships/component: provisioner
  policyTypes:
    - Ingress
{{- end }}
