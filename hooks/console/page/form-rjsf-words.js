// The texts that RJSF itself shows, in the page's language.
import { useContext } from "react";
import { englishStringTranslator, replaceStringParameters } from "@rjsf/utils";
import { Language } from "./words.js";

/** @type {Record<string, string>} */
const CHINESE = { Add: "添加", "Add Item": "添加", "Move down": "下移", "Move up": "上移", Remove: "删除", Item: "条目", Yes: "是", No: "否" };

/** @type {typeof englishStringTranslator} */
const chinese = (text, parameters) => replaceStringParameters(CHINESE[text] ?? text, parameters);

/** RJSF's `translateString`. */
export const useRjsfWords = () => (useContext(Language) === "en" ? englishStringTranslator : chinese);
