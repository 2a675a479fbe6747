{{/* A Service for each server and each Sentinel, for clients outside that ask Sentinels: with the one port that Sentinels tell of it. */}}
<% from "shared/macros" import balanced_by, source_ranges, metadata %>
<% macro services(component, count, plain, secured, above) %>
{{- range $number := until (<< count >>) }}
{{- $pod := printf "%s-<< component >>-%d" $name $number }}
{{- $told := dict }}
{{- if and $isBalanced $.Values.outside.externalDns }}
{{- $_ := set $told "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s-<< component >>-pods.%s.svc.%s" $pod $name $.Release.Namespace $.Values.clusterDomain) }}
{{- end }}
{{- $port := ternary << plain >> << secured >> (empty $.Values.tls.secretName) }}
---
apiVersion: v1
kind: Service
<< metadata("{{ $pod }}-outside", component, passed="merge (dict) $.Values.outside.annotations $told $.Values.commonAnnotations") >>
spec:
  type: {{ $.Values.outside.type }}
  {{- if $isBalanced }}
<< balanced_by("outside") >>
<< source_ranges("outside") >>
  {{- end }}
  # Sentinels say who serves, and a master does until it has handed over.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $name }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - name: << component >>
      port: {{ $port }}
      targetPort: {{ $port }}
      {{- if not $isBalanced }}
      nodePort: {{ add (int $.Values.outside.firstNodePort) << above >> $number }}
      {{- end }}
{{- end }}
<%- endmacro %>
{{- if ne .Values.outside.type "ClusterIP" }}
{{- $name := include "<< chart >>.fullName" . }}
{{- $isBalanced := eq .Values.outside.type "LoadBalancer" }}
<< services("server", "add (int .Values.servers.replicas) 1 | int", port, tlsPort, 0) >>
<< services("sentinel", "int .Values.sentinels.count", sentinelPort, sentinelTlsPort, sentinelsAbove) >>
{{- end }}
