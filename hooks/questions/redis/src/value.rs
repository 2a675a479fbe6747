//! Reads the metadata of a key and the start of its value.

use midships_answers::{Column, Problem, QueryResult, or_nothing, table, with_problems};
use midships_client_redis::connection::Answer;
use redis::Value as Raw;
use serde::Serialize;

use crate::TargetServers;
use crate::ask::{QuerySession, QueryTransport};
use crate::bytes::Bytes;
use crate::figures;
use crate::owner::{KeyOwner, owner};
use crate::query::Query;
use crate::reading::{bytes, count, list, number, read, text};

/// The maximum number of bytes of a value to fetch, as judged by the server's `MEMORY USAGE`
/// estimate.
const MOST_BYTES: u64 = 64 << 20;
/// The maximum number of scan batches for a hash or a set.
const MOST_PORTIONS: usize = 1_000;

/// How much of a value to fetch.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct FetchLimits {
    /// The maximum number of elements of a collection.
    pub elements: u64,
    /// The maximum number of bytes of a string.
    pub bytes: u64,
}

/// Where a page of a value starts: at an index, at a scan cursor, or at a stream ID, which alone has a second part.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct ValuePosition(u64, u64);

impl ValuePosition {
    /// Parses `NUMBER` or `NUMBER-NUMBER`.
    #[must_use]
    pub fn of(text: &str) -> Option<Self> {
        let (first, second) = text.split_once('-').unwrap_or((text, "0"));
        Some(Self(first.parse().ok()?, second.parse().ok()?))
    }
}

/// A key with its value.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Value {
    /// The key's name.
    pub key: Bytes,
    /// The address of the server that holds it.
    pub server: Option<String>,
    /// The type, such as `hash`, or `None` if the key does not exist.
    #[serde(rename = "type")]
    pub kind: Option<String>,
    /// Its TTL, or `None` if it has no expiry.
    pub time_left_milliseconds: Option<u64>,
    /// Its internal encoding, such as `listpack`.
    pub encoding: Option<String>,
    /// The estimated memory usage of the key and its value.
    pub memory_bytes: Option<u64>,
    /// The number of elements, or of bytes for a string.
    pub length: Option<u64>,
    /// The start of the value, or `None` for a module type.
    pub content: Option<Content>,
    /// The text of the next page's position, if a page was requested and more may follow.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The queries that failed.
    pub problems: Vec<Problem>,
}

/// The fetched part of a value.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Content {
    /// The first bytes of a string.
    String(Bytes),
    /// Some fields of a hash.
    Hash(Vec<Field>),
    /// The first elements of a list.
    List(Vec<Bytes>),
    /// Some members of a set.
    Set(Vec<Bytes>),
    /// The members of a sorted set with the lowest scores.
    SortedSet(Vec<ScoredMember>),
    /// The first entries of a stream.
    Stream(Vec<Entry>),
}

/// A field of a hash.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Field {
    /// The name of the hash field.
    pub field: Bytes,
    /// The value that is stored under the field.
    pub value: Bytes,
}

/// A member of a sorted set.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ScoredMember {
    /// The member's name.
    pub member: Bytes,
    /// Its score, as the server writes it.
    pub score: String,
}

/// An entry of a stream.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Entry {
    /// The entry ID, such as `1700000000000-0`.
    pub id: String,
    /// The entry's fields with their values.
    pub fields: Vec<Field>,
}

impl Value {
    /// Fetches the start of a key's value from the server that holds it.
    pub async fn ask<S: QueryTransport>(
        servers: &S,
        scope: &TargetServers,
        key: &Bytes,
        limits: FetchLimits,
    ) -> Self {
        Self::page(servers, scope, key, limits, None).await
    }

    /// Like [`Value::ask`], but with `from`, it starts there and says where to continue. The page of a hash
    /// or a set then ends with a whole scan batch, and may exceed the limit.
    pub async fn page<S: QueryTransport>(
        servers: &S,
        scope: &TargetServers,
        key: &Bytes,
        limits: FetchLimits,
        from: Option<ValuePosition>,
    ) -> Self {
        let mut value = Self {
            key: key.clone(),
            ..Self::default()
        };
        let asking = QuerySession::new(servers);
        if let Err(problem) = value.fetch(&asking, scope, limits, from).await {
            value.problems.push(problem);
        }
        value
    }

    async fn fetch<S: QueryTransport>(
        &mut self,
        asking: &QuerySession<'_, S>,
        scope: &TargetServers,
        limits: FetchLimits,
        from: Option<ValuePosition>,
    ) -> Result<(), Problem> {
        let key = self.key.clone();
        let mut owner = owner(asking, scope, &key).await?;
        let of_key = [Query::Type, Query::TimeLeft, Query::Encoding, Query::Memory];
        let queries = of_key.map(|query| query(key.clone()));
        let mut answers = owner.ask(asking, &queries).await?.into_iter();
        self.server = Some(owner.reached.clone());
        let kind = read(&owner.reached, answers.next(), "a key type", text)?;
        if kind == "none" {
            return Err(Problem::new(key.to_string(), "does not exist"));
        }
        let left = read(&owner.reached, answers.next(), "a TTL", number)?;
        self.time_left_milliseconds = u64::try_from(left).ok();
        self.encoding = parse_optional(answers.next(), text);
        self.memory_bytes = parse_optional(answers.next(), count);
        self.kind = Some(kind.clone());
        let Some(length) = length(&kind, &key) else {
            return Ok(());
        };
        let answer = owner.ask(asking, &[length]).await?.pop();
        let length = read(&owner.reached, answer, "a length", count)?;
        self.length = Some(length);
        let limits = FetchLimits {
            elements: self.element_limit(limits.elements, length),
            bytes: limits.bytes.min(MOST_BYTES),
        };
        let start = from.unwrap_or_default();
        let (mut content, cursor) = content(asking, &mut owner, &kind, &key, limits, start).await?;
        let most = usize::try_from(limits.elements).unwrap_or(usize::MAX);
        match &mut content {
            Content::Hash(fields) if from.is_none() => fields.truncate(most),
            Content::Set(members) if from.is_none() => members.truncate(most),
            _ => {}
        }
        self.content = Some(content);
        self.next = from.and_then(|from| self.position_after(from, cursor, limits.elements));
        Ok(())
    }

    /// The position after the fetched page, unless the value ends there. `cursor` is that of a hash or a set.
    fn position_after(&self, from: ValuePosition, cursor: u64, limit: u64) -> Option<String> {
        let count = self.fetched_count();
        match self.content.as_ref()? {
            Content::Hash(_) | Content::Set(_) => (cursor != 0).then(|| cursor.to_string()),
            Content::Stream(entries) => {
                // Servers before 6.2 have no exclusive ranges, so compute the next ID.
                let ValuePosition(time, sequence) = ValuePosition::of(&entries.last()?.id)?;
                let (time, sequence) = match sequence.checked_add(1) {
                    Some(sequence) => (time, sequence),
                    None => (time.checked_add(1)?, 0),
                };
                (count >= limit && count < self.length?).then(|| format!("{time}-{sequence}"))
            }
            _ => {
                let end = from.0.saturating_add(count);
                (count > 0 && end < self.length?).then(|| end.to_string())
            }
        }
    }

    /// Caps the number of elements so that their estimated size fits `MOST_BYTES`. At least one is
    /// fetched.
    fn element_limit(&self, wished: u64, length: u64) -> u64 {
        let each = self.memory_bytes.unwrap_or_default() / length.max(1);
        wished.min(MOST_BYTES / each.max(1)).max(1)
    }

    /// The number of elements or bytes that were fetched.
    fn fetched_count(&self) -> u64 {
        let told = match &self.content {
            None => 0,
            Some(Content::String(bytes)) => bytes.0.len(),
            Some(Content::Hash(fields)) => fields.len(),
            Some(Content::List(elements) | Content::Set(elements)) => elements.len(),
            Some(Content::SortedSet(members)) => members.len(),
            Some(Content::Stream(entries)) => entries.len(),
        };
        u64::try_from(told).unwrap_or(u64::MAX)
    }
}

/// Parses an optional response. The server may lack the command, or the key may just have been
/// deleted.
fn parse_optional<T>(answer: Option<Answer>, read: impl FnOnce(&Raw) -> Option<T>) -> Option<T> {
    read(&answer?.ok()?)
}

fn length(kind: &str, key: &Bytes) -> Option<Query> {
    let query = match kind {
        "string" => Query::StringLength,
        "hash" => Query::HashLength,
        "list" => Query::ListLength,
        "set" => Query::SetLength,
        "zset" => Query::SortedSetLength,
        "stream" => Query::StreamLength,
        _ => return None,
    };
    Some(query(key.clone()))
}

/// Fetches part of a value of a built-in type. For a hash or a set, also returns the next scan cursor.
async fn content<S: QueryTransport>(
    asking: &QuerySession<'_, S>,
    owner: &mut KeyOwner,
    kind: &str,
    key: &Bytes,
    limits: FetchLimits,
    ValuePosition(start, sequence): ValuePosition,
) -> Result<(Content, u64), Problem> {
    let elements = limits.elements;
    let most = usize::try_from(elements).unwrap_or(usize::MAX);
    let (query, expected) = match kind {
        "hash" => {
            let next = |cursor| Query::HashPart(key.clone(), cursor, elements);
            let enough = most.saturating_mul(2);
            let (found, cursor) = scan_elements(asking, owner, next, start, enough).await?;
            return Ok((Content::Hash(pairs(&found)), cursor));
        }
        "set" => {
            let next = |cursor| Query::SetPart(key.clone(), cursor, elements);
            let (members, cursor) = scan_elements(asking, owner, next, start, most).await?;
            return Ok((Content::Set(members), cursor));
        }
        "string" => (
            Query::StringPart(key.clone(), start, limits.bytes),
            "a string",
        ),
        "list" => (Query::ListPart(key.clone(), start, elements), "a list"),
        "zset" => (
            Query::SortedSetPart(key.clone(), start, elements),
            "a sorted set",
        ),
        _ => (
            Query::StreamPart(key.clone(), (start, sequence), elements),
            "a stream",
        ),
    };
    let answer = owner.ask(asking, &[query]).await?.pop();
    read(&owner.reached, answer, expected, |value| {
        Some(match kind {
            "string" => Content::String(bytes(value)?),
            "list" => Content::List(all(value)?),
            "zset" => Content::SortedSet(scored(value)?),
            _ => Content::Stream(list(value)?.iter().map(entry).collect::<Option<_>>()?),
        })
    })
    .map(|content| (content, 0))
}

/// Scans a hash or a set from `cursor` until there are `enough` elements, and returns them with the next cursor.
async fn scan_elements<S: QueryTransport>(
    asking: &QuerySession<'_, S>,
    owner: &mut KeyOwner,
    next: impl Fn(u64) -> Query,
    mut cursor: u64,
    enough: usize,
) -> Result<(Vec<Bytes>, u64), Problem> {
    let mut elements = Vec::new();
    for _ in 0..MOST_PORTIONS {
        let answer = owner.ask(asking, &[next(cursor)]).await?.pop();
        let (after, some) = read(&owner.reached, answer, "elements", |value| {
            let [cursor, elements] = list(value)? else {
                return None;
            };
            Some((text(cursor)?.parse().ok()?, all(elements)?))
        })?;
        elements.extend(some);
        cursor = after;
        if cursor == 0 || elements.len() >= enough {
            break;
        }
    }
    Ok((elements, cursor))
}

fn all(value: &Raw) -> Option<Vec<Bytes>> {
    list(value)?.iter().map(bytes).collect()
}

fn pairs(elements: &[Bytes]) -> Vec<Field> {
    let pairs = elements.chunks_exact(2);
    pairs
        .map(|pair| Field {
            field: pair[0].clone(),
            value: pair[1].clone(),
        })
        .collect()
}

fn scored(value: &Raw) -> Option<Vec<ScoredMember>> {
    let pairs = list(value)?.chunks_exact(2);
    pairs
        .map(|pair| {
            Some(ScoredMember {
                member: bytes(&pair[0])?,
                score: text(&pair[1])?,
            })
        })
        .collect()
}

fn entry(value: &Raw) -> Option<Entry> {
    let [id, fields] = list(value)? else {
        return None;
    };
    Some(Entry {
        id: text(id)?,
        fields: pairs(&all(fields)?),
    })
}

/// The maximum number of characters of an element in a table.
const SHOWN: usize = 500;

impl QueryResult for Value {
    fn text(&self) -> String {
        let text = match &self.kind {
            Some(kind) => format!("{}\n{}", self.metadata_text(kind), self.content_text()),
            None => String::new(),
        };
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

impl Value {
    /// Formats the key's metadata, one field per line.
    fn metadata_text(&self, kind: &str) -> String {
        let left = self.time_left_milliseconds;
        let left = left.map(|left| figures::time(left.div_ceil(1_000)));
        let unit = if kind == "string" {
            "bytes"
        } else {
            "elements"
        };
        let lines = [
            ("key", self.key.to_string()),
            ("server", or_nothing(self.server.as_ref())),
            ("type", kind.to_owned()),
            ("ttl", left.unwrap_or_else(|| "none".to_owned())),
            ("encoding", or_nothing(self.encoding.as_ref())),
            ("memory", or_nothing(self.memory_bytes.map(figures::bytes))),
            (unit, or_nothing(self.length)),
        ];
        let lines: Vec<String> = lines
            .into_iter()
            .map(|(name, value)| format!("{name:<9} {value}\n"))
            .collect();
        lines.concat()
    }

    /// Formats the content, with a note if it was truncated.
    fn content_text(&self) -> String {
        let Some(content) = &self.content else {
            return "values of this module type cannot be displayed\n".to_owned();
        };
        let (told, length) = (self.fetched_count(), self.length.unwrap_or_default());
        if told >= length {
            return format_content(content);
        }
        let option = match content {
            Content::String(_) => "--bytes",
            _ => "--limit",
        };
        format!(
            "{}\nshowing {told} of {length}; raise {option} to see more\n",
            format_content(content)
        )
    }
}

fn format_content(content: &Content) -> String {
    let cell = |bytes: &Bytes| bytes.shortened(SHOWN);
    match content {
        Content::String(bytes) => format!("{bytes}\n"),
        Content::Hash(fields) => {
            let row = |field: &Field| [cell(&field.field), cell(&field.value)];
            let rows: Vec<_> = fields.iter().map(row).collect();
            table([Column::Text("FIELD"), Column::Text("VALUE")], &rows)
        }
        Content::List(elements) => {
            let numbered = elements.iter().enumerate();
            let rows: Vec<_> = numbered
                .map(|(number, element)| [number.to_string(), cell(element)])
                .collect();
            table([Column::Number("INDEX"), Column::Text("ELEMENT")], &rows)
        }
        Content::Set(members) => {
            let rows: Vec<_> = members.iter().map(|member| [cell(member)]).collect();
            table([Column::Text("MEMBER")], &rows)
        }
        Content::SortedSet(members) => {
            let row = |member: &ScoredMember| [member.score.clone(), cell(&member.member)];
            let rows: Vec<_> = members.iter().map(row).collect();
            table([Column::Number("SCORE"), Column::Text("MEMBER")], &rows)
        }
        Content::Stream(entries) => {
            let row = |entry: &Entry| {
                let fields = entry.fields.iter();
                let fields: Vec<String> = fields
                    .map(|field| format!("{}={}", cell(&field.field), cell(&field.value)))
                    .collect();
                [entry.id.clone(), fields.join(" ")]
            };
            let rows: Vec<_> = entries.iter().map(row).collect();
            table([Column::Text("ID"), Column::Text("FIELDS")], &rows)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_says_where_the_value_continues() {
        let list = || Content::List(vec![Bytes::default(); 2]);
        let stream = |id: &str| {
            let (id, fields) = (id.to_owned(), Vec::new());
            Content::Stream(vec![Entry { id, fields }; 2])
        };
        for (content, length, from, cursor, expected) in [
            (list(), 5, "2", 0, Some("4")),
            (list(), 4, "2", 0, None),
            (Content::List(Vec::new()), 4, "2", 0, None),
            (Content::Set(Vec::new()), 9, "0", 17, Some("17")),
            (Content::Set(Vec::new()), 9, "17", 0, None),
            (stream("7-1"), 3, "0", 0, Some("7-2")),
            (stream("7-18446744073709551615"), 3, "0", 0, Some("8-0")),
            (stream("7-1"), 2, "0", 0, None),
        ] {
            let value = Value {
                content: Some(content),
                length: Some(length),
                ..Value::default()
            };
            let next = value.position_after(ValuePosition::of(from).unwrap(), cursor, 2);
            assert_eq!(next.as_deref(), expected, "{value:?}");
        }
    }
}
