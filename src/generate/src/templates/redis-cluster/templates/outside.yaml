{{/* A Service for each server. It gives the server a stable name, a load balancer or node ports. The cluster bus uses node ports too. */}}
<% from "shared/macros" import balanced_by, source_ranges, metadata %>
<% set of_shard = ["midships/shard: {{ $shard | quote }}"] %>
<# A port of such a Service: its name, that of the server, and the field of the first server's port of nodes. #>
<% macro port_of_server(name, target, field) %>
    - name: << name >>
      port: << target >>
      targetPort: << target >>
      {{- if $.Values.outside.nodePorts }}
      nodePort: {{ add (int $.Values.outside.<< field >>) $place }}
      {{- end }}
<%- endmacro %>
{{/* The annotations of such a Service: takes a dict of the root and the name of the server's pod. */}}
{{- define "<< chart >>.outsideAnnotations" }}
{{- $name := dict }}
{{- if and .root.Values.outside.loadBalancers .root.Values.outside.externalDns }}
{{- $_ := set $name "external-dns.alpha.kubernetes.io/hostname" (printf "%s%s" .pod (include "<< chart >>.announcedName" .root)) }}
{{- end }}
{{- $own := ternary .root.Values.outside.annotations (dict) (or .root.Values.outside.loadBalancers .root.Values.outside.nodePorts) }}
{{- merge (dict) $own $name .root.Values.commonAnnotations | toYaml }}
{{- end }}
{{- if or .Values.outside.loadBalancers .Values.outside.nodePorts (include "<< chart >>.announcesServices" .) }}
{{- $name := include "<< chart >>.fullName" . }}
{{- range $shard := until (int .Values.shards.count) }}
{{- range $number := until (add (int $.Values.shards.replicasPerShard) 1 | int) }}
{{- $place := add (mul $shard << mostReplicas + 1 >>) $number }}
{{- $pod := printf "%s-shard-%d-%d" $name $shard $number }}
---
apiVersion: v1
kind: Service
<< metadata("{{ $pod }}-outside", "server", of_shard, passed='include "' ~ chart ~ '.outsideAnnotations" (dict "root" $ "pod" $pod) | fromYaml') >>
spec:
  type: {{ ternary "LoadBalancer" (ternary "NodePort" "ClusterIP" $.Values.outside.nodePorts) $.Values.outside.loadBalancers }}
  {{- if $.Values.outside.loadBalancers }}
<< balanced_by("outside") >>
<< source_ranges("outside") >>
  {{- end }}
  # Also before it is ready, and while it stops: it looks for the others then, and sends clients on.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $name }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    {{- if not $.Values.tls.enforced }}
<< port_of_server("redis", port, "firstNodePort") >>
    {{- end }}
    {{- if $.Values.tls.secretName }}
<< port_of_server("tls", tlsPort, "firstTlsNodePort") >>
    {{- end }}
    {{- if $.Values.outside.nodePorts }}
<< port_of_server("bus", '{{ include "redis-cluster.busPort" $ }}', "firstBusNodePort") >>
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
