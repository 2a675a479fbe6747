{{/* The hook Job that creates the missing generated Secrets. Random values in a template would change with every GitOps render. */}}
<% from "shared/macros" import container_security, hook_job %>
<% from "shared/security" import resolve_security %>
<% from "shared/hooks" import init_password, object, passing_account %>
<% set events = "{{ $events }}" %>
<% set options = "--namespace, {{ $.Release.Namespace | quote }}, --cluster, {{ $name }}" %>
{{- $name := include "rabbitmq.fullName" . }}
{{- $exists := .Release.IsUpgrade }}
{{- $secrets := include "rabbitmq.generatedSecrets" . | fromJsonArray }}
{{- range $secrets }}
{{- $exists = and $exists (lookup "v1" "Secret" $.Release.Namespace .) }}
{{- end }}
{{- $events := print (ternary "pre-install," "" (not $.midships.initsPassword)) (ternary "pre-upgrade," "" (not $exists)) "pre-rollback" }}
<< passing_account("make-password", events, -5, "secrets", "create") >>
---
apiVersion: batch/v1
kind: Job
<< object("make-password", events, -2, policy="before-hook-creation,hook-succeeded", job=true) >>
<< hook_job("", "make-password, {{ $name }}-hook, " ~ options, "{{ $name }}-make-password") >>
<# A hook image older than 0.4.0 creates one Secret per container. #>
<< resolve_security("hook", 65532, 65532, false) | indent(8, true) >>
        {{- range without $secrets (print $name "-hook") }}
        - name: {{ trimPrefix (print $name "-") . }}
          image: {{ include "rabbitmq.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [make-password, {{ . }}, << options >>]
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rabbitmq.resources" $.Values.hook.resources | nindent 12 }}
<< container_security(10) >>
        {{- end }}
<< init_password("$secrets") >>
