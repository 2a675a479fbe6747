{{- include "redis-cluster@0.8.0.prepare" . -}}
{{/* A Service for each server. It gives the server a stable name, a load balancer or node ports. The cluster bus uses node ports too. */}}
{{/* The annotations of such a Service: takes a dict of the root and the name of the server's pod. */}}
{{- define "redis-cluster@0.8.0.outsideAnnotations" }}
{{- $name := dict }}
{{- if and .root.Values.outside.loadBalancers .root.Values.outside.externalDns }}
{{- $_ := set $name "external-dns.alpha.kubernetes.io/hostname" (printf "%s%s" .pod (include "redis-cluster@0.8.0.announcedName" .root)) }}
{{- end }}
{{- $own := ternary .root.Values.outside.annotations (dict) (or .root.Values.outside.loadBalancers .root.Values.outside.nodePorts) }}
{{- merge (dict) $own $name .root.Values.commonAnnotations | toYaml }}
{{- end }}
{{- if or .Values.outside.loadBalancers .Values.outside.nodePorts (include "redis-cluster@0.8.0.announcesServices" .) }}
{{- $name := include "redis-cluster@0.8.0.fullName" . }}
{{- range $shard := until (int .Values.shards.count) }}
{{- range $number := until (add (int $.Values.shards.replicasPerShard) 1 | int) }}
{{- $place := add (mul $shard 5) $number }}
{{- $pod := printf "%s-shard-%d-%d" $name $shard $number }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "redis-cluster@0.8.0.metadata" (merge (dict "component" "server"
          "labels" (list (print "midships/shard: " ($shard | quote))) "name" (print $pod "-outside")
          "userAnnotations" (include "redis-cluster@0.8.0.outsideAnnotations" (dict "root" $ "pod" $pod) | fromYaml)) $) | nindent
      2 }}
spec:
  type: {{ ternary "LoadBalancer" (ternary "NodePort" "ClusterIP" $.Values.outside.nodePorts) $.Values.outside.loadBalancers }}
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
  # Also before it is ready, and while it stops: it looks for the others then, and sends clients on.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $name }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    {{- if not $.Values.tls.enforced }}
    - name: redis
      port: 6379
      targetPort: 6379
      {{- if $.Values.outside.nodePorts }}
      nodePort: {{ add (int $.Values.outside.firstNodePort) $place }}
      {{- end }}
    {{- end }}
    {{- if $.Values.tls.secretName }}
    - name: tls
      port: 6380
      targetPort: 6380
      {{- if $.Values.outside.nodePorts }}
      nodePort: {{ add (int $.Values.outside.firstTlsNodePort) $place }}
      {{- end }}
    {{- end }}
    {{- if $.Values.outside.nodePorts }}
    - name: bus
      port: {{ include "redis-cluster@0.8.0.busPort" $ }}
      targetPort: {{ include "redis-cluster@0.8.0.busPort" $ }}
      {{- if $.Values.outside.nodePorts }}
      nodePort: {{ add (int $.Values.outside.firstBusNodePort) $place }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
