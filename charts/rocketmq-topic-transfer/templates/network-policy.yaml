{{- include "rocketmq-topic-transfer@0.8.0.prepare" . -}}
{{/* Nobody connects to the hook program: it calls the API server, brokers and name servers, and listens to nobody. */}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rocketmq-topic-transfer@0.8.0.metadata" (merge (dict "name" (include "rocketmq-topic-transfer@0.8.0.fullName" $)) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ include "rocketmq-topic-transfer@0.8.0.fullName" . }}
      midships/component: hook
  policyTypes:
    - Ingress
