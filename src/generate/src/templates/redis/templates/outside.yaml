{{/* What clients outside the cluster reach: a Service of its own, so that those inside go on with theirs. */}}
<% from "shared/macros" import balanced_by, source_ranges, metadata %>
{{- if ne .Values.outside.type "ClusterIP" }}
{{- $isNodePort := eq .Values.outside.type "NodePort" }}
apiVersion: v1
kind: Service
<< metadata('{{ include "redis.fullName" $ }}-outside', "server", passed="merge (dict) $.Values.outside.annotations $.Values.commonAnnotations") >>
spec:
  type: {{ .Values.outside.type }}
  {{- if not $isNodePort }}
<< balanced_by("outside") >>
<< source_ranges("outside") >>
  {{- end }}
  selector:
    midships/cluster: {{ include "redis.fullName" . }}
    midships/component: server
  ports:
    {{- if not .Values.tls.enforced }}
    - name: redis
      port: << port >>
      targetPort: << port >>
      {{- if and $isNodePort .Values.outside.nodePort }}
      nodePort: {{ int .Values.outside.nodePort }}
      {{- end }}
    {{- end }}
    {{- if .Values.tls.secretName }}
    - name: tls
      port: << tlsPort >>
      targetPort: << tlsPort >>
      {{- if and $isNodePort .Values.outside.tlsNodePort }}
      nodePort: {{ int .Values.outside.tlsNodePort }}
      {{- end }}
    {{- end }}
{{- end }}
