{{/* The egress rule for the API server. */}}
{{- define "nfs-storage@0.8.0.apiServerRule" }}
    {{- range .Values.networkPolicy.egress.apiServerCidrs }}
    - to:
        - ipBlock:
            cidr: {{ quote . }}
    {{- else }}
    - {}
    {{- end }}
{{- end }}

{{/* The pods of an egress policy, and what all of them may reach. */}}
{{- define "nfs-storage@0.8.0.egressRules" -}}
policyTypes:
  - Egress
podSelector:
  matchLabels:
    app.kubernetes.io/name: nfs-storage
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
