{{- include "rabbitmq@0.8.0.prepare" . -}}
{{/* An Alertmanager route and receiver for the webhook and for each chat robot. */}}
{{/*
An Alertmanager template that sets $text to a robot's message.
- Robots accept 20 messages a minute, so one message has all alerts of a release, the worst first.
- WeCom has the lowest limit, 2,048 bytes. Alerts that do not fit are counted in the length of $rest, as there is no arithmetic.
- Alertmanager 0.32 and 0.33 expand each string of a payload again and parse it as YAML. So opening braces are separated, control
  characters are removed, and the first line has no colon.
*/}}
{{- define "rabbitmq@0.8.0.robotText" -}}
{{ `{{- $isMixed := not .CommonLabels.alertname }}
{{- $severity := "" }}
{{- range $level := stringSlice "info" "warning" "critical" }}
{{- range or $.Alerts.Firing $.Alerts }}{{ if eq .Labels.severity $level }}{{ $severity = $level }}{{ end }}{{ end }}
{{- end }}
{{- $text := printf "midships [%s] %s (%s)" (toUpper .Status) (or .CommonLabels.alertname (print (len .Alerts) " alerts")) $severity }}
{{- with .CommonAnnotations.summary }}{{ $text = printf "%s\n%.100s" $text . }}{{ end }}
{{- $end := printf "\nkubectl midships doctor %s -n %s" .CommonLabels.release .CommonLabels.namespace }}
{{- if not (and .CommonLabels.release .CommonLabels.namespace) }}{{ $end = "\nkubectl midships doctor -A" }}{{ end }}
{{- with .CommonAnnotations.runbook_url }}{{ if lt (len .) 400 }}{{ $end = print $end "\n" . }}{{ end }}{{ end }}
{{- $rest := "" }}
{{- range $status := stringSlice "firing" "resolved" }}
{{- range $level := stringSlice "critical" "warning" "info" }}
{{- range $.Alerts }}
{{- if and (eq .Status $status) (eq .Labels.severity $level) }}
{{- $longer := printf "%s\n- [%s] " $text $status }}
{{- if $isMixed }}{{ $longer = print $longer .Labels.alertname " " }}{{ end }}
{{- $longer = printf "%s%.250s" $longer .Annotations.description }}
{{- $whole := print $longer $end | reReplaceAll "[{]" "{ " }}
{{- if or $rest (gt (len $whole) 2000) }}{{ $rest = print $rest "." }}{{ else }}{{ $text = $longer }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if $rest }}{{ $text = printf "%s\n- and %d more" $text (len $rest) }}{{ end }}
{{- $text = print $text $end | reReplaceAll "[{][{]" "{ {" | reReplaceAll "[{][{]" "{ {" }}
{{- $text = reReplaceAll "[^\\P{Cc}\\n]|[\\x{fffe}\\x{ffff}]" " " $text -}}` }}
{{- end }}
{{- if .Values.alerts.enabled }}
{{- $name := include "rabbitmq@0.8.0.fullName" . }}
{{- $alerts := .Values.alerts }}
{{- $receivers := dict "webhook" $alerts.webhook "dingtalk" $alerts.dingTalk "feishu" $alerts.feishu "wecom" $alerts.weCom }}
{{- $message := `{"msgtype": "text", "text": {"content": {{ toJson $text }} } }` }}
{{- $bodies := dict "dingtalk" $message "wecom" $message "feishu" `{"msg_type": "text", "content": {"text": {{ toJson $text }} } }` }}
{{- range $kind, $receiver := $receivers }}
{{- if $receiver.enabled }}
{{- $severities := get (dict "info" "info|warning|critical" "warning" "warning|critical" "critical" "critical") $receiver.minimumSeverity }}
{{- $body := get $bodies $kind }}
---
{{- if eq $alerts.format "PrometheusRule" }}
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata:
  name: {{ $name }}-{{ $kind }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- mergeOverwrite (include "rabbitmq@0.8.0.labels" $ | fromYaml) $alerts.resourceLabels | toYaml | nindent 4 }}
  {{- with merge (dict) (dict) $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  route:
    receiver: {{ $kind }}
    {{- if $body }}
    groupBy: [midships_cluster]
    groupInterval: 5m
    {{- else }}
    groupBy: [alertname]
    {{- end }}
    matchers:
      - {name: namespace, matchType: "=", value: {{ quote $.Release.Namespace }}}
      - {name: midships_cluster, matchType: "=", value: {{ quote $name }}}
      - {name: severity, matchType: "=~", value: {{ quote $severities }}}
  receivers:
    - name: {{ $kind }}
      webhookConfigs:
        - sendResolved: true
          urlSecret:
            name: {{ quote $receiver.secretName }}
            key: {{ quote $receiver.secretKey }}
          {{- with $body }}
          payload: |-
            {{- print (include "rabbitmq@0.8.0.robotText" $) "\n" . | nindent 12 }}
          {{- end }}
{{- else }}
{{- $id := print $.Release.Namespace "/" $name (ternary "" (print "/" $kind) (not $body)) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-{{ $kind }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- mergeOverwrite (include "rabbitmq@0.8.0.labels" $ | fromYaml) (dict) | toYaml | nindent 4 }}
  {{- with merge (dict) (dict) $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  alertmanager.yaml: |
    # Merge this into the Alertmanager configuration, and mount the Secret at the path in url_file.
    route:
      routes:
        - receiver: {{ $id }}
          {{- if $body }}
          group_by: [midships_cluster]
          group_interval: 5m
          {{- else }}
          group_by: [alertname]
          {{- end }}
          continue: true
          matchers:
            - namespace={{ quote $.Release.Namespace }}
            - midships_cluster={{ quote $name }}
            - severity=~{{ quote $severities }}
    receivers:
      - name: {{ $id }}
        webhook_configs:
          - send_resolved: true
            url_file: /etc/alertmanager/secrets/{{ $receiver.secretName }}/{{ $receiver.secretKey }}
            {{- with $body }}
            payload: |-
              {{- print (include "rabbitmq@0.8.0.robotText" $) "\n" . | nindent 14 }}
            {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
