<% from "shared/macros" import container_security, hook_pod_start, hook_pod_metadata %>
<% from "shared/hooks" import object %>
{{/* The hook Job that refuses what no server would start with, before anything is made or changed. It has the servers' image, which alone
     knows its settings, and no rights. */}}
{{- $secret := and (eq .Values.authentication.source "Secret") .Values.authentication.secretName }}
{{- if or $secret .Values.tuning.configuration }}
{{- $name := include "<< chart >>.fullName" . }}
<% set events = "pre-install,pre-upgrade" %>
<% set gone = "before-hook-creation,hook-succeeded" %>
apiVersion: v1
kind: ServiceAccount
<< object("preflight", events, -7, policy=gone) >>
automountServiceAccountToken: false
---
apiVersion: batch/v1
kind: Job
<< object("preflight", events, -6, policy=gone, job=true) >>
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ include "<< chart >>.deadlineSeconds" . }}
  ttlSecondsAfterFinished: 86400
  template:
<< hook_pod_metadata() >>
    spec:
<< hook_pod_start(6, "{{ $name }}-preflight", "false") >>
      containers:
        - name: hook
          image: {{ include "<< chart >>.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command:
            - sh
            - -c
            - |
              {{- .Files.Get "scripts/preflight.sh" | trim | replace "\n\n" "\n" | nindent 14 }}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: MIDSHIPS_VERSION
              value: {{ .Values.version | quote }}
            - name: MIDSHIPS_SETTINGS
              value: {{ include "<< chart >>.namedSettings" (merge (dict "online" true) .) | trim | quote }}
            {{- if $secret }}
            - name: MIDSHIPS_AUTHENTICATION
              value: {{ printf "%s/%s" $secret .Values.authentication.secretKey | quote }}
            {{- end }}
          resources:
            {{- include "<< chart >>.resources" .Values.hook.resources | nindent 12 }}
<< container_security(10) >>
      {{- if $secret }}
          volumeMounts:
            - name: secret
              mountPath: /config/secret
              readOnly: true
      volumes:
        # Its keys are listed; nobody may read what they hold.
        - name: secret
          secret:
            secretName: {{ $secret | quote }}
            optional: true
            defaultMode: 0400
      {{- end }}
{{- end }}
