// Search results by a server's own setting name: where the values set each one.
import { useContext } from "react";
import { Box, Button, Typography } from "@mui/material";
import { breadcrumb, isWithin } from "./form-model.js";
import { Language, useWords } from "./words.js";

const MAX_SETTINGS = 12;

/**
 * @param {{ settings: import("./form-model.js").Setting[], fields: import("./form-model.js").Field[], link: import("./form-findings.jsx").LinkTo,
 *   canEdit: (path: string) => boolean, onAdd: (map: string, name: string) => void }} props
 */
export function SettingResults({ settings, fields, link, canEdit, onAdd }) {
  const word = useWords();
  const language = useContext(Language);
  return settings.length > 0 && (
    <Box id="settings" sx={{ mt: 2, p: 1.5, borderRadius: 1, bgcolor: "action.hover" }}>
      <Typography component="h3" variant="subtitle2" sx={{ fontWeight: 600 }}>{word("serverSettings")}</Typography>
      {settings.slice(0, MAX_SETTINGS).map(({ name, map, field: path }) => {
        const field = fields.find((one) => path && isWithin(one.path, path));
        const isExtra = field?.path === map;
        const place = field && (canEdit(field.path) ? link(field.path) : breadcrumb([...field.groups, field.schema], language));
        return (
          <Typography key={map + name} component="div" variant="body2" data-setting={`${map}.${name}`}
            sx={{ display: "flex", alignItems: "center", justifyContent: "space-between", gap: 1, minHeight: 30, overflowWrap: "anywhere" }}>
            <span>
              <code>{name}</code> — {field ? <>{word(isExtra ? "settingIsExtra" : "settingHasField")}{place}</> : word(path ? "settingIsLocked" : "settingIsManaged")}
              {field && !canEdit(field.path) && word("settingIsOff")}
            </span>
            {isExtra && canEdit(map) && <Button size="small" aria-label={`${word("addRow")} ${name}`} onClick={() => onAdd(map, name)}>{word("addRow")}</Button>}
          </Typography>
        );
      })}
      {settings.length > MAX_SETTINGS && <Typography variant="body2" color="text.secondary">{word("moreResults")}</Typography>}
    </Box>
  );
}
