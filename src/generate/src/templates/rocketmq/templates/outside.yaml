{{/* What clients outside the cluster reach: a Service of the name servers and one of each broker, with the ports that are for
     clients. Clients know both by the names that they have inside. */}}
<% from "shared/macros" import balanced_by, source_ranges, metadata %>
<# What such a Service is, after its metadata; where the dollar is the root. #>
<% macro reached() %>
  type: {{ ternary "LoadBalancer" "NodePort" $.Values.outside.loadBalancers }}
  {{- if $.Values.outside.loadBalancers }}
<< balanced_by("outside") >>
<< source_ranges("outside") >>
  {{- end }}
<%- endmacro %>
{{/* The annotations of such a Service: takes a dict of the root and the host that clients are given. */}}
{{- define "rocketmq.outsideAnnotations" }}
{{- $name := dict }}
{{- if .root.Values.outside.externalDns }}
{{- $_ := set $name "external-dns.alpha.kubernetes.io/hostname" .host }}
{{- end }}
{{- merge (dict) .root.Values.outside.annotations $name .root.Values.commonAnnotations | toYaml }}
{{- end }}
{{- if or .Values.outside.loadBalancers .Values.outside.nodePorts }}
{{- if eq .Values.nameServers.source "Own" }}
{{- $set := printf "%s-name-server" (include "rocketmq.fullName" .) }}
{{- $host := printf "%s.%s.svc.%s" $set .Release.Namespace .Values.clusterDomain }}
apiVersion: v1
kind: Service
<< metadata("{{ $set }}-outside", "name-server", passed="include \"rocketmq.outsideAnnotations\" (dict \"root\" $ \"host\" $host) | fromYaml") >>
spec:
<< reached() >>
  selector:
    midships/cluster: {{ include "rocketmq.fullName" . }}
    midships/component: name-server
  ports:
    - name: name-server
      port: << nameServerPort >>
      targetPort: << nameServerPort >>
      {{- if .Values.outside.nodePorts }}
      nodePort: {{ int .Values.outside.firstNodePort }}
      {{- end }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- range $group := until (int .Values.brokers.groups) }}
{{- range $number := until (add (int $.Values.brokers.replicasPerGroup) 1 | int) }}
{{- $role := include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}
{{- $label := include "rocketmq.brokerLabel" (dict "root" $ "number" $number) }}
{{- $host := include "rocketmq.brokerHost" (dict "root" $ "group" $group "role" $role) }}
{{- $port := include "rocketmq.brokerPort" (dict "root" $ "group" $group "number" $number) | int }}
---
apiVersion: v1
kind: Service
<< metadata("{{ include \"rocketmq.fullName\" $ }}-broker-{{ $group }}-{{ $role }}-outside", "broker", ["midships/group: {{ $group | quote }}", "{{ $label }}"], passed="include \"rocketmq.outsideAnnotations\" (dict \"root\" $ \"host\" $host) | fromYaml") >>
spec:
<< reached() >>
  # As inside: a broker registers itself before it is ready.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq.fullName" $ }}
    midships/component: broker
    midships/group: {{ $group | quote }}
    {{ $label }}
  ports:
    - name: broker
      port: {{ $port }}
      targetPort: {{ $port }}
      {{- if $.Values.outside.nodePorts }}
      nodePort: {{ $port }}
      {{- end }}
    - name: fast
      port: {{ sub $port << fastBelow >> }}
      targetPort: {{ sub $port << fastBelow >> }}
      {{- if $.Values.outside.nodePorts }}
      nodePort: {{ sub $port << fastBelow >> }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
