{{- include "redis@0.8.0.prepare" . -}}
{{/* What clients outside the cluster reach: a Service of its own, so that those inside go on with theirs. */}}
{{- if ne .Values.outside.type "ClusterIP" }}
{{- $isNodePort := eq .Values.outside.type "NodePort" }}
apiVersion: v1
kind: Service
metadata:
  {{- include "redis@0.8.0.metadata" (merge (dict "component" "server"
          "name" (print (include "redis@0.8.0.fullName" $) "-outside")
          "userAnnotations" (merge (dict) $.Values.outside.annotations $.Values.commonAnnotations)) $) | nindent 2 }}
spec:
  type: {{ .Values.outside.type }}
  {{- if not $isNodePort }}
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
    midships/cluster: {{ include "redis@0.8.0.fullName" . }}
    midships/component: server
  ports:
    {{- if not .Values.tls.enforced }}
    - name: redis
      port: 6379
      targetPort: 6379
      {{- if and $isNodePort .Values.outside.nodePort }}
      nodePort: {{ int .Values.outside.nodePort }}
      {{- end }}
    {{- end }}
    {{- if .Values.tls.secretName }}
    - name: tls
      port: 6380
      targetPort: 6380
      {{- if and $isNodePort .Values.outside.tlsNodePort }}
      nodePort: {{ int .Values.outside.tlsNodePort }}
      {{- end }}
    {{- end }}
{{- end }}
