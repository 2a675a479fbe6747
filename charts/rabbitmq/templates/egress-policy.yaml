{{- include "rabbitmq.prepare" . -}}
{{/* Egress rules for namespaces that deny egress by default. */}}
{{- if .Values.networkPolicy.egress.enabled }}
{{- $name := include "rabbitmq.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-egress
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  policyTypes:
    - Egress
  podSelector:
    # Not the chart's name, because nameLabel can change while pods with the old label still run.
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: NotIn, values: [redis-restore]}
    matchLabels:
      midships/cluster: {{ $name | quote }}
  egress:
    # A node-local DNS cache is not a pod, so DNS is allowed to any address.
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
        {{- if .midships.openShift }}
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
        {{- end }}
    - to:
        - namespaceSelector: {}
          podSelector:
            matchExpressions:
              - {key: midships/cluster, operator: Exists}
    {{- with .Values.networkPolicy.egress.extraRules }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-egress-jobs
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  policyTypes:
    - Egress
  podSelector:
    # Not the chart's name, because nameLabel can change while pods with the old label still run.
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: NotIn, values: [redis-restore]}
    matchLabels:
      midships/cluster: {{ $name | quote }}
      midships/component: hook
  egress:
    # A node-local DNS cache is not a pod, so DNS is allowed to any address.
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
        {{- if .midships.openShift }}
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
        {{- end }}
    - to:
        - namespaceSelector: {}
          podSelector:
            matchExpressions:
              - {key: midships/cluster, operator: Exists}
    {{- with .Values.networkPolicy.egress.extraRules }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- range .Values.networkPolicy.egress.apiServerCidrs }}
    - to:
        - ipBlock:
            cidr: {{ quote . }}
    {{- else }}
    - {}
    {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-egress-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rabbitmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-100"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  policyTypes:
    - Egress
  podSelector:
    # Not the chart's name, because nameLabel can change while pods with the old label still run.
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: NotIn, values: [redis-restore]}
    matchLabels:
      midships/cluster: {{ $name | quote }}
      midships/component: hook
  egress:
    # A node-local DNS cache is not a pod, so DNS is allowed to any address.
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
        {{- if .midships.openShift }}
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
        {{- end }}
    - to:
        - namespaceSelector: {}
          podSelector:
            matchExpressions:
              - {key: midships/cluster, operator: Exists}
    {{- with .Values.networkPolicy.egress.extraRules }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- range .Values.networkPolicy.egress.apiServerCidrs }}
    - to:
        - ipBlock:
            cidr: {{ quote . }}
    {{- else }}
    - {}
    {{- end }}
{{- end }}
