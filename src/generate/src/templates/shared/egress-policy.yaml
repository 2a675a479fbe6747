{{/* Egress rules for namespaces that deny egress by default. */}}
<% from "shared/macros" import metadata %>
<% from "shared/hooks" import object %>
<% set has_jobs = "hook.image.tag" in fields %>
<% macro rules(is_for_jobs=false) %>
<% filter helper("network", "egressRules", "The pods of an egress policy, and what all of them may reach.", isForJobs=is_for_jobs) %>
  policyTypes:
    - Egress
  podSelector:
<% if hasServers %>
    # Not the chart's name, because nameLabel can change while pods with the old label still run.
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: NotIn, values: [redis-restore]}
    matchLabels:
<% else %>
    matchLabels:
      app.kubernetes.io/name: << chart >>
<% endif %>
      midships/cluster: {{ << ".Values.target" if operationFacts and operationFacts.joinsTarget else "$name" >> | quote }}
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
    {{- toYaml . | nindent 4 }}
    {{- end }}
<% endfilter %>
<%- endmacro %>
<% macro api_server() %>
<% filter helper("network", "apiServerRule", "The egress rule for the API server.") %>
    {{- range .Values.networkPolicy.egress.apiServerCidrs }}
    - to:
        - ipBlock:
            cidr: {{ quote . }}
    {{- else }}
    - {}
    {{- end }}
<% endfilter %>
<%- endmacro %>
{{- if .Values.networkPolicy.egress.enabled }}
{{- $name := include "<< chart >>.fullName" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< metadata("{{ $name }}-egress") >>
spec:
<< rules() >>
<% if not has_jobs %>
<< api_server() >>
<% else %>
<% if "outside.advertise" in fields %>
    {{- if eq (toString .Values.outside.advertise) "LoadBalancer" }}
    # Brokers read their address from their Service.
<< api_server() >>
    {{- end }}
<% endif %>
<# The first Jobs run before Helm applies the release, so a copy of their policy is itself a hook. #>
<% for name, events in [("egress-jobs", ""), ("egress-before", "pre-install,pre-upgrade,pre-rollback")] %>
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
<< object(name, events, -100, policy="before-hook-creation,hook-succeeded") >>
spec:
<< rules(true) >>
<< api_server() >>
<% endfor %>
<% endif %>
{{- end }}
