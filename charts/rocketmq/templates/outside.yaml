{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* What clients outside the cluster reach: a Service of the name servers and one of each broker, with the ports that are for
     clients. Clients know both by the names that they have inside. */}}
{{/* The annotations of such a Service: takes a dict of the root and the host that clients are given. */}}
{{- define "rocketmq@0.8.0.outsideAnnotations" }}
{{- $name := dict }}
{{- if .root.Values.outside.externalDns }}
{{- $_ := set $name "external-dns.alpha.kubernetes.io/hostname" .host }}
{{- end }}
{{- merge (dict) .root.Values.outside.annotations $name .root.Values.commonAnnotations | toYaml }}
{{- end }}
{{- if or .Values.outside.loadBalancers .Values.outside.nodePorts }}
{{- if eq .Values.nameServers.source "Own" }}
{{- $set := printf "%s-name-server" (include "rocketmq@0.8.0.fullName" .) }}
{{- $host := printf "%s.%s.svc.%s" $set .Release.Namespace .Values.clusterDomain }}
apiVersion: v1
kind: Service
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "name-server" "name" (print $set "-outside")
          "userAnnotations" (include "rocketmq@0.8.0.outsideAnnotations" (dict "root" $ "host" $host) | fromYaml)) $) | nindent 2 }}
spec:
  type: {{ ternary "LoadBalancer" "NodePort" $.Values.outside.loadBalancers }}
  {{- if $.Values.outside.loadBalancers }}
  {{- with $.Values.outside.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with $.Values.outside.sourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- if $.Values.outside.omitNodePorts }}
  allocateLoadBalancerNodePorts: false
  {{- end }}
  {{- end }}
  {{- end }}
  selector:
    midships/cluster: {{ include "rocketmq@0.8.0.fullName" . }}
    midships/component: name-server
  ports:
    - name: name-server
      port: 9876
      targetPort: 9876
      {{- if .Values.outside.nodePorts }}
      nodePort: {{ int .Values.outside.firstNodePort }}
      {{- end }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- range $group := until (int .Values.brokers.groups) }}
{{- range $number := until (add (int $.Values.brokers.replicasPerGroup) 1 | int) }}
{{- $role := include "rocketmq@0.8.0.brokerRole" (dict "root" $ "number" $number) }}
{{- $label := include "rocketmq@0.8.0.brokerLabel" (dict "root" $ "number" $number) }}
{{- $host := include "rocketmq@0.8.0.brokerHost" (dict "root" $ "group" $group "role" $role) }}
{{- $port := include "rocketmq@0.8.0.brokerPort" (dict "root" $ "group" $group "number" $number) | int }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "broker"
          "labels" (list (print "midships/group: " ($group | quote)) $label)
          "name" (print (include "rocketmq@0.8.0.fullName" $) "-broker-" $group "-" $role "-outside")
          "userAnnotations" (include "rocketmq@0.8.0.outsideAnnotations" (dict "root" $ "host" $host) | fromYaml)) $) | nindent 2 }}
spec:
  type: {{ ternary "LoadBalancer" "NodePort" $.Values.outside.loadBalancers }}
  {{- if $.Values.outside.loadBalancers }}
  {{- with $.Values.outside.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with $.Values.outside.sourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- if $.Values.outside.omitNodePorts }}
  allocateLoadBalancerNodePorts: false
  {{- end }}
  {{- end }}
  {{- end }}
  # As inside: a broker registers itself before it is ready.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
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
      port: {{ sub $port 2 }}
      targetPort: {{ sub $port 2 }}
      {{- if $.Values.outside.nodePorts }}
      nodePort: {{ sub $port 2 }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
