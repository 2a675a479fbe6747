{{/* The start of a NetworkPolicy rule that admits networkPolicy.clients. */}}
{{- define "midships-console@0.8.0.allowedClients" -}}
- from:
    {{- range .Values.networkPolicy.clients }}
    {{- with .cidr }}
    - ipBlock:
        cidr: {{ quote . }}
    {{- end }}
    {{- if or .pods .namespaces }}
    - podSelector:
        {{- if .pods }}
        matchLabels:
          {{- toYaml .pods | nindent 10 }}
        {{- else }} {}
        {{- end }}
      {{- with .namespaces }}
      namespaceSelector:
        matchLabels:
          {{- toYaml . | nindent 10 }}
      {{- end }}
    {{- end }}
    {{- else }}
    - namespaceSelector: {}
    {{- end }}
{{- end }}

{{/* The egress rule for the API server. */}}
{{- define "midships-console@0.8.0.apiServerRule" }}
    {{- range .Values.networkPolicy.egress.apiServerCidrs }}
    - to:
        - ipBlock:
            cidr: {{ quote . }}
    {{- else }}
    - {}
    {{- end }}
{{- end }}

{{/* The pods of an egress policy, and what all of them may reach. */}}
{{- define "midships-console@0.8.0.egressRules" -}}
policyTypes:
  - Egress
podSelector:
  matchLabels:
    app.kubernetes.io/name: midships-console
    midships/cluster: {{ $.name | quote }}
    {{- if $.isForJobs }}
    midships/component: hook
    {{- end }}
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
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* The NetworkPolicy rule for kubelet probes in a service mesh. */}}
{{- define "midships-console@0.8.0.meshProbes" -}}
# Istio ambient mode rewrites the source of kubelet probes to these addresses.
- from:
    - ipBlock:
        cidr: 169.254.7.127/32
    - ipBlock:
        cidr: fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128
{{- end }}
