{{/* The data of the ConfigMap that a hook Job reads. $.digests has the digest of each pod template. */}}
{{- define "nfs-storage@0.8.0.hookInput" -}}
data:
  # Lets the hook distinguish a rollback from an upgrade.
  revision: {{ .Release.Revision | quote }}
  {{- $input := merge (dict "gitOps" .midships.isGitOps "createsSecrets" .midships.createsSecrets) $.rendering }}
  rendering.json: {{ toJson $input | quote }}
  {{- if .midships.mayHaveOlderHook }}
  # Hook images before 0.3.0 read these fields of rendering.json from keys of their own.
  gitops: {{ quote $input.gitOps }}
  creates-secrets: {{ quote $input.createsSecrets }}
  {{- with $input.connection }}
  connection.json: {{ toJson . | quote }}
  {{- end }}
  {{- end }}
  desired.json: {{ dict "format" 1 "chart" "nfs-storage" "chartVersion" "0.8.0" "release" .Release.Name
      "namespace" .Release.Namespace "fullName" $.name "templates" $.digests "values" .midships.hookValues | toJson | quote }}
  # The changed values that only templates read, by path.
  manifest.json: {{ pick .midships "allowsScaleDown" "legacyDefaults" "fastStartup" | merge (dict "values" .midships.manifestValues) | toJson | quote }}
  # Defaults set when the chart was published. Tools that export the values omit them.
  defaults.json: {{ "{}" | quote }}
{{- end }}
