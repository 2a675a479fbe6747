<% from "shared/macros" import check_deadline, container_security, hook_pod_start, hook_pod_metadata %>
<% from "shared/hooks" import object %>
<% from "shared/pod-program" import program, program_volume %>
{{/* The hook Job that refuses what no server would start with, before anything is made or changed. It has the servers' image, which alone
     knows its settings, and no rights. It is empty if there is nothing to check. */}}
{{- define "<< chart >>.preflightJob" -}}
{{- $secret := and (eq .Values.authentication.source "Secret") .Values.authentication.secretName }}
{{- $users := .Values.authentication.users }}
{{- $needsBundled := eq (toString .Values.tuning.bundledModules) "Enabled" }}
{{- if or $secret $users $needsBundled .Values.tuning.modules .Values.tuning.configuration }}
{{- $name := include "<< chart >>.fullName" . }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: << check_deadline(240) >>
  ttlSecondsAfterFinished: 86400
  template:
<< hook_pod_metadata() >>
    spec:
<< hook_pod_start(6, "{{ $name }}-preflight", "false") >>
      initContainers:
<< program("hook.resources") >>
      containers:
        - name: hook
          image: {{ include "<< chart >>.serverImage" . | quote }}
          imagePullPolicy: {{ .Values.server.image.pullPolicy }}
          command: ["/scripts/midships-pod", "preflight"]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: MIDSHIPS_VERSION
              value: {{ .Values.version | quote }}
            - name: MIDSHIPS_SETTINGS
              value: {{ include "<< chart >>.namedSettings" (merge (dict "online" true) .) | trim | quote }}
            - name: MIDSHIPS_MODULES
              value: {{ include "<< chart >>.moduleSettings" . | trim | quote }}
            {{- $lines := list }}
            {{- range $index, $user := $users }}
            {{- $lines = append $lines (printf "%d %s %s %s" $index .secretName (.secretKey | default "<< passwordKey >>") .rules) }}
            {{- end }}
            - name: MIDSHIPS_USERS
              value: {{ join "\n" $lines | quote }}
            {{- range $flag, $isSet := dict "NEEDS_BUNDLED" $needsBundled "HAS_MOUNTS" .Values.server.pod.volumeMounts "CREATES_SECRETS" .midships.createsSecrets }}
            {{- if $isSet }}
            - name: MIDSHIPS_{{ $flag }}
              value: "true"
            {{- end }}
            {{- end }}
            {{- if $secret }}
            - name: MIDSHIPS_AUTHENTICATION
              value: {{ printf "%s/%s" $secret .Values.authentication.secretKey | quote }}
            {{- end }}
          resources:
            {{- include "<< chart >>.resources" .Values.hook.resources | nindent 12 }}
<< container_security(10) >>
      {{- $secrets := dict }}
      {{- if $secret }}
      {{- $_ := set $secrets "secret" $secret }}
      {{- end }}
      {{- range $index, $user := $users }}
      {{- $_ := set $secrets (printf "users/%d" $index) $user.secretName }}
      {{- end }}
          volumeMounts:
            - name: scripts
              mountPath: /scripts
              readOnly: true
            {{- range $path, $_ := $secrets }}
            - name: {{ replace "/" "-" $path }}
              mountPath: /config/{{ $path }}
              readOnly: true
            {{- end }}
      volumes:
<< program_volume() >>
        {{- range $path, $secretName := $secrets }}
        # The check lists the keys, but cannot read their values.
        - name: {{ replace "/" "-" $path }}
          secret:
            secretName: {{ $secretName | quote }}
            optional: true
            defaultMode: 0400
        {{- end }}
{{- end }}
{{- end }}

{{/* Helm does not print the log of an init container, so this is an ordinary one. It gets no token. It skips its check if
     /config/applied/revision exists, as in a rollback. */}}
{{- define "<< chart >>.beforeJobWithPreflight" -}}
{{- $job := include "<< chart >>.beforeJob" . | fromYaml }}
{{- $pod := $job.spec.template.spec }}
{{- $own := (include "<< chart >>.preflightJob" . | fromYaml).spec.template.spec }}
{{- $check := set (first $own.containers) "name" "preflight" }}
{{- $mounts := list (dict "name" "applied" "mountPath" "/config/applied" "readOnly" true) (dict "name" "no-token" "mountPath" "/var/run/secrets/kubernetes.io/serviceaccount" "readOnly" true) }}
{{- $volumes := list (dict "name" "applied" "configMap" (dict "name" (print (include "<< chart >>.fullName" .) "-after") "optional" true)) (dict "name" "no-token" "emptyDir" (dict)) }}
{{- $_ := set $pod "containers" (append $pod.containers (set $check "volumeMounts" (concat $check.volumeMounts $mounts))) }}
{{- $_ := set $pod "initContainers" $own.initContainers }}
{{- $_ := set $pod "volumes" (concat $pod.volumes $own.volumes $volumes) }}
{{- $_ := unset (first $job.spec.podFailurePolicy.rules).onExitCodes "containerName" }}
{{- toYaml $job }}
{{- end }}
{{- with include "<< chart >>.preflightJob" . }}
{{- $name := include "<< chart >>.fullName" $ }}
<% set events = '{{ ternary "pre-install,pre-upgrade" "pre-upgrade" (not $.midships.mergesPreflight) }}' %>
<% set gone = "before-hook-creation,hook-succeeded" %>
apiVersion: v1
kind: ServiceAccount
<< object("preflight", events, -7, policy=gone) >>
automountServiceAccountToken: false
---
apiVersion: batch/v1
kind: Job
<< object("preflight", events, -6, policy=gone, job=true) >>
{{- . }}
{{- end }}
