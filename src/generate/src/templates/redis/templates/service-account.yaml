{{/* The account of the server: without a token, since it never calls Kubernetes. */}}
<% from "shared/pods" import service_account %>
<% set full_name = '{{ include "' ~ chart ~ '.fullName" $ }}' %>
<< service_account(full_name) >>
