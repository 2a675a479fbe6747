{{- include "midships-console@0.8.0.prepare" . -}}
{{/* The ways to the server from outside: an Ingress and the route of a Gateway. */}}
{{- $name := include "midships-console@0.8.0.fullName" . }}
{{- $prefix := default "/" .Values.console.pathPrefix }}
{{- with .Values.ingress }}
{{- if .enabled }}
{{- $annotations := merge (dict) .annotations $.Values.commonAnnotations }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "midships-console@0.8.0.metadata" (merge (dict "name" $name "userAnnotations" $annotations) $) | nindent 2 }}
spec:
  {{- with .className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  tls:
    - hosts:
        - {{ .host | quote }}
      secretName: {{ .tlsSecretName | quote }}
  rules:
    - host: {{ .host | quote }}
      http:
        paths:
          - path: {{ $prefix }}
            pathType: Prefix
            backend:
              service:
                name: {{ $name }}
                port:
                  name: {{ if $.Values.service.tlsSecretName }}https{{ else }}http{{ end }}
{{- end }}
{{- end }}
{{- with .Values.route }}
{{- if .enabled }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  {{- include "midships-console@0.8.0.metadata" (merge (dict "name" $name) $) | nindent 2 }}
spec:
  parentRefs:
    - name: {{ .gateway | quote }}
      namespace: {{ default $.Release.Namespace .gatewayNamespace | quote }}
  {{- with .host }}
  hostnames:
    - {{ . | quote }}
  {{- end }}
  rules:
    - matches:
        - path:
            type: PathPrefix
            value: {{ $prefix }}
      backendRefs:
        - name: {{ $name }}
          port: {{ if $.Values.service.tlsSecretName }}443{{ else }}80{{ end }}
{{- end }}
{{- end }}
