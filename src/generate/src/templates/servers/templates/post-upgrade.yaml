<% set is_after = true %>
<% include "templates/hooks.yaml" %>
