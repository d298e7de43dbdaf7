// The Control API in JSON, by way of `mure ui`. Defaults are left out of answers, and 64-bit numbers are strings.
/** @import * as v1 from 'mure/v1' */

const KEY = 'mure.key';
const PREFIX_BYTES = 5;
const MESSAGE = 0;
const END = 2;

export class CallError extends Error {
  /** @param {string} code as gRPC names them, in small letters @param {string} message */
  constructor(code, message) {
    super(message);
    this.code = code;
  }
}

/** @param {unknown} thrown */
export const errorOf = (thrown) =>
  thrown instanceof CallError
    ? thrown
    : new CallError('unavailable', "'mure ui' does not answer: start it again, and open the address that it prints");

/** Takes the key from the address if it is there. It is kept where tabs that are opened from this one find it too. */
export async function openSession() {
  const given = /^#key=(\w+)$/.exec(location.hash)?.[1];
  if (given) history.replaceState(null, '', '#/');
  const answer = await post('/session', '', undefined, given);
  /** @type {{key: string, context: string, flags: string[]}} */
  const { key, ...session } = await answer.json();
  localStorage.setItem(KEY, key);
  return session;
}

/** @param {string} path @param {BodyInit} body @param {AbortSignal} [signal] */
export async function post(path, body, signal, key = localStorage.getItem(KEY) ?? '') {
  const answer = await fetch(path, { method: 'POST', headers: { 'Mure-Key': key }, body, signal });
  if (answer.ok) return answer;
  const { code, message } = await answer.json();
  throw new CallError(code, message);
}

/**
 * @template {v1.Method} M
 * @param {M} method @param {v1.Request<M>} request @param {AbortSignal} [signal]
 * @returns {Promise<v1.Answer<M>>}
 */
export async function call(method, request, signal) {
  return (await post(`/mure.v1.Control/${method}`, JSON.stringify(request), signal)).json();
}

/**
 * @template {v1.Method} M
 * @param {M} method @param {v1.Request<M>} request @param {AbortSignal} signal
 * @param {boolean} elsewhere another manager is asked first than the one that answered last
 * @returns {AsyncGenerator<v1.Answer<M>>}
 */
export async function* stream(method, request, signal, elsewhere) {
  const json = new TextEncoder().encode(JSON.stringify(request));
  const prefix = new DataView(new ArrayBuffer(PREFIX_BYTES));
  prefix.setUint32(1, json.length);
  const path = `/mure.v1.Control/${method}${elsewhere ? '?elsewhere=yes' : ''}`;
  yield* messagesOf(await post(path, new Blob([prefix, json]), signal));
}

/** Each has flags and its length before it; the last one says how the stream ended. @param {Response} answer */
export async function* messagesOf(answer) {
  const reader = answer.body?.getReader();
  let bytes = new Uint8Array();
  for (let part = await reader?.read(); part?.value; part = await reader?.read()) {
    const joined = new Uint8Array(bytes.length + part.value.length);
    joined.set(bytes);
    joined.set(part.value, bytes.length);
    bytes = joined;
    while (bytes.length >= PREFIX_BYTES) {
      const end = PREFIX_BYTES + new DataView(bytes.buffer, bytes.byteOffset).getUint32(1);
      if (bytes.length < end) break;
      const flags = bytes[0];
      const text = new TextDecoder().decode(bytes.subarray(PREFIX_BYTES, end));
      bytes = bytes.subarray(end);
      if (flags === MESSAGE) yield JSON.parse(text);
      if (flags === END) {
        const { error } = JSON.parse(text);
        if (error) throw new CallError(error.code, error.message);
        return;
      }
    }
  }
  throw new CallError('unavailable', 'the stream broke off');
}

/** @param {string | undefined} base64 */
export const bytesOf = (base64) => Uint8Array.from(atob(base64 ?? ''), (character) => character.charCodeAt(0));

/** For what is read after a stream told of a change: its manager has that, with a leader or without. */
export const STALE = /** @type {const} */ ({ consistency: 'CONSISTENCY_STALE' });
