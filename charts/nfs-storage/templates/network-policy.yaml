{{- include "nfs-storage@0.8.0.prepare" . -}}
{{/* Nobody connects to the provisioner: it calls the API server and listens to nobody. */}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "name" (include "nfs-storage@0.8.0.fullName" $)) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "nfs-storage@0.8.0.fullName" . }}
      midships/component: provisioner
  policyTypes:
    - Ingress
{{- end }}
