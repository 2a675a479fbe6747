{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* Ingress rules for the server pods and the hook Jobs. */}}
{{- if .Values.networkPolicy.enabled }}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "name" $name) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "rabbitmq@0.8.0.serverSelector" . | nindent 6 }}
  policyTypes:
    - Ingress
  ingress:
    # Erlang distribution, the CLI tools and stream replication use port ranges, which not every network plugin supports.
    - from:
        - podSelector:
            matchLabels:
              {{- include "rabbitmq@0.8.0.serverSelector" . | nindent 14 }}
    - from:
        - podSelector:
            matchLabels:
              midships/cluster: {{ $name }}
      ports:
        - port: 15672
        - port: 15680
    {{- include "rabbitmq@0.8.0.allowedClients" $ | nindent 4 }}
      ports:
        {{- range include "rabbitmq@0.8.0.clientPorts" . | fromYaml }}
        - port: {{ . }}
        {{- end }}
    {{- if or .Values.tls.enforced .Values.networkPolicy.clients }}
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: midships-console
          namespaceSelector: {}
      ports:
        - port: 15672
    {{- end }}
    {{- if ne .Values.outside.type "ClusterIP" }}
    # The source addresses of external clients are not known in advance.
    - ports:
        {{- range include "rabbitmq@0.8.0.messagingPorts" . | fromYaml }}
        - port: {{ . }}
        {{- end }}
    {{- end }}
    {{- if .Values.ingress.enabled }}
    # The ingress controller may run on the host network or outside the cluster.
    - ports:
        - port: {{ ternary 15671 15672 .Values.tls.enforced }}
    {{- end }}
    {{- if .Values.metrics.enabled }}
    - from:
        - namespaceSelector: {}
      ports:
        - port: 15692
    {{- end }}
---
# Hook Jobs accept no connections.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "name" (print $name "-hook")) $) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      midships/cluster: {{ $name }}
      midships/component: hook
  policyTypes:
    - Ingress
{{- end }}
