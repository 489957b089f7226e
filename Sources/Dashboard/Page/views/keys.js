// The key-value store, as folders. An address that ends with a slash is a folder, and any other a key.

import { ApiError, path } from '../cluster/client.js';
import { query } from '../cluster/query.js';
import { href } from '../ui/address.js';
import { decodedText } from '../ui/format.js';
import { facts, filterField, header, link, loaded, notFound, preformatted } from '../ui/parts.js';
import { table } from '../ui/table.js';

/** @param {string} [key] */
export function keysView(key = '') {
  const parts = key.match(/[^/]*\/|[^/]+/g) ?? [];
  const isFolder = !key || key.endsWith('/');
  const route = path`/v1/kv/${key}`.replaceAll('%2F', '/');
  /** @type {Query<any[]>} */
  const answer = query(isFolder ? `${route}?keys&separator=/` : route, { everyMs: 3000 });
  const isAbsent = answer.error instanceof ApiError && answer.error.status === 404;
  if (isAbsent && !isFolder) return notFound('key', key);
  const name = (/** @type {string} */ part) => part.replace(/(.)\/$/, '$1');
  const folders = parts.slice(0, -1)
    .map((part, index) => link(href('keys', parts.slice(0, index + 1).join('')), name(part)));
  return [
    header(name(parts.at(-1) ?? 'Key-value store'), {
      parents: [key && link(href('keys'), 'Key-value store'), ...folders], tools: isFolder && filterField(),
    }),
    loaded(isAbsent ? { value: [] } : answer, (rows) => (isFolder ? folderTable(key, rows) : keyFacts(rows[0]))),
  ];
}

/** @param {string} folder @param {string[]} keys */
function folderTable(folder, keys) {
  return table({
    name: 'Keys', rows: keys.filter((key) => key !== folder), key: String, text: String,
    whenEmpty: 'There are no keys here.',
    columns: [{ title: 'Key', cell: (key) => link(href('keys', key), key.slice(folder.length)) }],
  });
}

/** @param {Api.Key} key */
function keyFacts({ Value, ModifyIndex, Session }) {
  return [
    facts([['Modify index', ModifyIndex], ['Locked by session', Session]]),
    preformatted(decodedText(Value ?? '')),
  ];
}
