{{- include "rocketmq-topic-transfer.prepare" . -}}
{{/* Nobody connects to the hook program: it calls the API server, brokers and name servers, and listens to nobody. */}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "rocketmq-topic-transfer.fullName" $ }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq-topic-transfer.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq-topic-transfer.fullName" . }}
      midships/component: hook
  policyTypes:
    - Ingress
