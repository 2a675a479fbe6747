{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* The cert-manager Certificate. Pods are covered by wildcards, so that scaling needs no new one. */}}
{{- if .Values.tls.issuerRef.name }}
{{- if and .midships.isLive (not (.Capabilities.APIVersions.Has "cert-manager.io/v1")) }}
{{- fail "tls.issuerRef.name: cert-manager is not installed in this cluster. Install it, or clear this field and provide a certificate in tls.secretName." }}
{{- end }}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
{{- /* Another CA would replace the old one in one step, and servers that have not loaded it yet would reject their peers. */}}
{{- if and .midships.isLive (not .Values.stopped) }}
{{- $live := lookup "cert-manager.io/v1" "Certificate" .Release.Namespace $name }}
{{- $issuer := dig "spec" "issuerRef" (dict) $live }}
{{- if and (dig "status" "revision" 0 $live) (ne (print $issuer.kind "/" $issuer.name) (print .Values.tls.issuerRef.kind "/" .Values.tls.issuerRef.name)) }}
{{- fail (printf (print
        "tls.issuerRef: the running servers trust only the CA of %s %s. If the new issuer has the same CA, run `kubectl delete "
        "certificate %s -n %s` first; the Secret stays. Otherwise change the issuer together with stopped=true.") $issuer.kind
      $issuer.name $name .Release.Namespace) }}
{{- end }}
{{- end }}
{{- $services := list (print $name "") (print $name "-outside") }}
{{- range .Values.extraServices }}
{{- $services = append $services .name }}
{{- end }}
{{- $names := $services }}
{{- range concat $services (list (print "*." $name "-nodes")) }}
{{- $short := print . "." $.Release.Namespace }}
{{- $names = concat $names (list $short (print $short ".svc") (print $short ".svc." $.Values.clusterDomain)) }}
{{- end }}
{{- $addresses := list }}
{{- range .Values.tls.extraNames }}
{{- if regexMatch `^[0-9]+(\.[0-9]+){3}$` . }}
{{- $addresses = append $addresses . }}
{{- else }}
{{- $names = append $names . }}
{{- end }}
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "rabbitmq@0.8.0.metadata" (merge (dict "name" $name) $) | nindent 2 }}
spec:
  secretName: {{ quote .Values.tls.secretName }}
  issuerRef:
    name: {{ quote .Values.tls.issuerRef.name }}
    kind: {{ quote .Values.tls.issuerRef.kind }}
    group: {{ .Values.tls.issuerRef.group | default "cert-manager.io" | quote }}
  commonName: {{ first $services | quote }}
  dnsNames:
    {{- uniq $names | toYaml | nindent 4 }}
  {{- with $addresses }}
  ipAddresses:
    {{- uniq . | toYaml | nindent 4 }}
  {{- end }}
  duration: {{ mul (int .Values.tls.lifetimeDays) 24 }}h0m0s
  # Servers also present the certificate to each other as clients.
  usages: [digital signature, key encipherment, server auth, client auth]
  privateKey:
    algorithm: RSA
    size: 2048
    # RocketMQ reads only PKCS#8, and its proxies reload a certificate only together with a new key.
    encoding: PKCS8
    rotationPolicy: Always
{{- end }}
