{{/* Names, labels and durations that several templates share. */}}

<% include "shared/names" %>
{{/* Seconds that a transfer takes at most, or one that fails with its undoing, as an estimate. */}}
{{- define "rocketmq-topic-transfer.estimateSeconds" -}}
{{ add << transferSeconds >> (mul << looksAtRoutes >> (int .Values.clientRouteRefreshSeconds)) (mul 120 (int .Values.drainMinutes)) | mul (include "rocketmq-topic-transfer.topics" . | splitList "," | len) }}
{{- end }}

{{/* Seconds that the Job may run. */}}
{{- define "rocketmq-topic-transfer.deadlineSeconds" -}}
{{- $set := int .Values.hook.deadlineSeconds }}
{{- if $set }}{{ $set }}{{ else }}{{ add (include "rocketmq-topic-transfer.estimateSeconds" . | int) << deadlineMargin >> }}{{ end }}
{{- end }}

{{/* The topics to transfer, separated by commas. */}}
{{- define "rocketmq-topic-transfer.topics" -}}
{{ prepend .Values.topics .Values.topic | compact | uniq | join ", " }}
{{- end }}

{{/* The volume with the keys of both sides. Each is optional, because a release may have no ACL. */}}
{{- define "rocketmq-topic-transfer.hookCredentials" -}}
projected:
  sources:
    {{- range $side, $secret := dict "source" .Values.accessControl.secretName "target" .Values.accessControl.targetSecretName }}
    {{- $endpoint := get $.Values $side }}
    {{- if and (not $secret) $endpoint.release (eq (default $.Release.Namespace $endpoint.namespace) $.Release.Namespace) }}
    {{- $secret = print (include "rocketmq-topic-transfer.fullNameOf" $endpoint.release) "-<< generatedKeys.administrator >>" }}
    {{- end }}
    {{- with $secret }}
    - secret:
        name: {{ quote . }}
        optional: true
        items:
          {{- range list<% for entry in credentials.items %> "<< entry.key >>"<% endfor %> }}
          - {key: {{ . }}, path: {{ ternary "target/" "" (eq $side "target") }}{{ . }}}
          {{- end }}
    {{- end }}
    {{- end }}
{{- end }}

<% include "shared/rocketmq-release" %>
