{{- include "redis-sentinel@0.8.0.prepare" . -}}
{{/* A Service for each server and each Sentinel, for clients outside that ask Sentinels: with the one port that Sentinels tell of it. */}}
{{- if ne .Values.outside.type "ClusterIP" }}
{{- $name := include "redis-sentinel@0.8.0.fullName" . }}
{{- $isBalanced := eq .Values.outside.type "LoadBalancer" }}
{{- range $number := until (add (int .Values.servers.replicas) 1 | int) }}
{{- $pod := printf "%s-server-%d" $name $number }}
{{- $told := dict }}
{{- if and $isBalanced $.Values.outside.externalDns }}
{{- $_ := set $told "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s-server-pods.%s.svc.%s" $pod $name $.Release.Namespace $.Values.clusterDomain) }}
{{- end }}
{{- $port := ternary 6379 6380 (empty $.Values.tls.secretName) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "server" "name" (print $pod "-outside")
          "userAnnotations" (merge (dict) $.Values.outside.annotations $told $.Values.commonAnnotations)) $) | nindent 2 }}
spec:
  type: {{ $.Values.outside.type }}
  {{- if $isBalanced }}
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
  # Sentinels say who serves, and a master does until it has handed over.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $name }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - name: server
      port: {{ $port }}
      targetPort: {{ $port }}
      {{- if not $isBalanced }}
      nodePort: {{ add (int $.Values.outside.firstNodePort) 0 $number }}
      {{- end }}
{{- end }}
{{- range $number := until (int .Values.sentinels.count) }}
{{- $pod := printf "%s-sentinel-%d" $name $number }}
{{- $told := dict }}
{{- if and $isBalanced $.Values.outside.externalDns }}
{{- $_ := set $told "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s-sentinel-pods.%s.svc.%s" $pod $name $.Release.Namespace $.Values.clusterDomain) }}
{{- end }}
{{- $port := ternary 26379 26380 (empty $.Values.tls.secretName) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "redis-sentinel@0.8.0.metadata" (merge (dict "component" "sentinel" "name" (print $pod "-outside")
          "userAnnotations" (merge (dict) $.Values.outside.annotations $told $.Values.commonAnnotations)) $) | nindent 2 }}
spec:
  type: {{ $.Values.outside.type }}
  {{- if $isBalanced }}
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
  # Sentinels say who serves, and a master does until it has handed over.
  publishNotReadyAddresses: true
  selector:
    midships/cluster: {{ $name }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - name: sentinel
      port: {{ $port }}
      targetPort: {{ $port }}
      {{- if not $isBalanced }}
      nodePort: {{ add (int $.Values.outside.firstNodePort) 10 $number }}
      {{- end }}
{{- end }}
{{- end }}
