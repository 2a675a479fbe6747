{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The Ingress of the management UI. */}}
{{- if .Values.ingress.enabled }}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
{{- $backend := ternary (dict "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS") (dict) .Values.tls.enforced }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "component" "server" "name" $name
          "userAnnotations" (merge (dict) $.Values.ingress.annotations $backend $.Values.commonAnnotations)) $) | nindent 2 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  {{- with .Values.ingress.tlsSecretName }}
  tls:
    - hosts:
        - {{ lower $.Values.ingress.host | quote }}
      secretName: {{ . | quote }}
  {{- end }}
  rules:
    - host: {{ lower .Values.ingress.host | quote }}
      http:
        paths:
          - path: {{ trimSuffix "/" .Values.management.pathPrefix | default "/" }}
            pathType: Prefix
            backend:
              service:
                name: {{ $name }}
                port:
                  name: {{ ternary "management-tls" "management" .Values.tls.enforced }}
{{- end }}
