<% include "shared/desired" %>
