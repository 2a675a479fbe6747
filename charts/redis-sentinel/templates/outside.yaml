{{- include "redis-sentinel.prepare" . -}}
{{/* A Service for each server and each Sentinel, for clients outside that ask Sentinels: with the one port that Sentinels tell of it. */}}
{{- if ne .Values.outside.type "ClusterIP" }}
{{- $name := include "redis-sentinel.fullName" . }}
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
  name: {{ $pod }}-outside
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: server
  {{- with merge (dict) $.Values.outside.annotations $told $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $.Values.outside.type }}
  {{- if $isBalanced }}
  {{- with $.Values.outside.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with $.Values.outside.sourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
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
  name: {{ $pod }}-outside
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-sentinel.labels" $ | nindent 4 }}
    midships/component: sentinel
  {{- with merge (dict) $.Values.outside.annotations $told $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $.Values.outside.type }}
  {{- if $isBalanced }}
  {{- with $.Values.outside.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with $.Values.outside.sourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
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
