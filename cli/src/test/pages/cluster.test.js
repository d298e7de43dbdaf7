import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call, readMessages } from '../../main/resources/dev/mure/cli/command/ui/pages/cluster/api.js';
import { LogBuffer } from '../../main/resources/dev/mure/cli/command/ui/pages/cluster/log.js';
import { applyClusterUpdate, applyServiceUpdate } from '../../main/resources/dev/mure/cli/command/ui/pages/cluster/snapshots.js';
import {
  clusterHeading,
  formatBuild,
  formatBytesOfTotal,
  formatCommand,
  formatDuration,
  formatEstimate,
  imageVersion,
  serviceHeading,
} from '../../main/resources/dev/mure/cli/command/ui/pages/format.js';

test('reads a list in pages if it is too large for one response', async (context) => {
  Object.defineProperty(globalThis, 'localStorage', { value: { getItem: () => 'key' }, configurable: true });
  context.mock.method(globalThis, 'fetch', async (/** @type {string} */ _path, /** @type {{body: string}} */ { body }) => {
    const { names, pageSize, pageToken } = JSON.parse(body);
    assert.deepEqual(names, ['web']);
    if (!pageSize) return Response.json({ code: 'resource_exhausted', message: 'too large' }, { status: 429 });
    return Response.json(pageToken ? { services: [{ id: 'b' }], index: '2' } : { services: [{ id: 'a' }], index: '1', nextPageToken: 'a' });
  });
  assert.deepEqual(await call('ListServices', { names: ['web'] }), { services: [{ id: 'a' }, { id: 'b' }], index: '2' });
});

test('applies cluster updates incrementally, and replaces everything on a full snapshot', () => {
  const first = applyClusterUpdate(undefined, {
    whole: true,
    cluster: { services: 2 },
    services: [
      { id: 'a', name: 'w10' },
      { id: 'b', name: 'w9' },
    ],
  });
  const second = applyClusterUpdate(first, { services: [{ id: 'c', name: 'w2' }], removedServiceIds: ['b'] });
  assert.deepEqual([second.summary, second.services.map((service) => service.name)], [{ services: 2 }, ['w2', 'w10']]);
  assert.equal(applyClusterUpdate(second, {}).services, second.services);
  assert.deepEqual(applyClusterUpdate(second, { whole: true }).services, []);
});

test('clears the rollout when the service no longer has one', () => {
  const tasks = [{ task: { slot: 1 } }, { task: { slot: 2 } }];
  const first = applyServiceUpdate(undefined, { service: { rollout: {} }, rollout: { done: 1 }, course: { lanes: 1 }, tasks });
  assert.deepEqual(applyServiceUpdate(first, { partial: true }).course, { lanes: 1 });
  const last = applyServiceUpdate(first, { partial: true, service: {}, removedSlots: [2] });
  assert.deepEqual([last.rollout, last.course, last.tasks], [undefined, undefined, tasks.slice(0, 1)]);
});

test('the log buffer strips control sequences, is bounded, and tracks resume positions', () => {
  const log = new LogBuffer();
  log.append({ source: { taskId: 't', serviceName: 'web', slot: 2, nodeName: 'w1' } });
  const line = { at: '2026-01-01T00:00:00Z', text: Buffer.from('\x1b[31mgrün\x1b[m\x07\r\n').toString('base64') };
  log.append({ log: { taskId: 't', log: { lines: Array.from({ length: 3000 }, (_, index) => ({ ...line, number: index + 1 })) } } });
  assert.deepEqual([log.lines.length, log.lines[0]?.source, log.lines[0]?.text], [2000, 'web.2@w1', 'grün']);
  assert.deepEqual(log.received(), [{ taskId: 't', position: { at: line.at, number: 3000 } }]);
});

test('the results of a search end with its notes, however many lines follow them', () => {
  const log = new LogBuffer();
  const trouble = "node w2 can't be reached";
  log.append({ trouble });
  log.append({ source: { taskId: 't' } });
  log.append({ log: { taskId: 't', log: { lines: Array(3000).fill({ at: '2026-01-01T00:00:00Z', text: btoa('line') }) } } });
  assert.equal(log.results().at(-1)?.text, trouble);
  // A resumed search repeats its notes.
  log.append({ trouble });
  assert.equal(log.results().filter((line) => line.isError).length, 1);
});

test('the log buffer orders the lines of all tasks by time, and keeps the order within a task', () => {
  const log = new LogBuffer();
  /** @param {string} taskId @param {string[]} seconds */
  function append(taskId, seconds) {
    log.append({ source: { taskId } });
    log.append({ log: { taskId, log: { lines: seconds.map((second) => ({ at: `2026-01-01T00:00:${second}Z`, text: btoa(second) })) } } });
  }
  append('a', ['01.500', '03', '02.250']);
  append('b', ['01', '01.500000001', '04']);
  assert.deepEqual(
    log.lines.map((line) => line.text),
    ['01', '01.500', '01.500000001', '03', '02.250', '04'],
  );
});

test('parses messages across chunk boundaries, and throws the error of the end frame', async () => {
  const end = '{"error":{"code":"not_found","message":"gone"}}';
  const bytes = Buffer.from(`\0\0\0\0\x07{"a":1}\x04\0\0\0\0\x02\0\0\0${String.fromCharCode(end.length)}${end}`);
  const body = new ReadableStream({
    start(controller) {
      for (const byte of bytes) controller.enqueue(Uint8Array.of(byte));
      controller.close();
    },
  });
  const messages = readMessages(new Response(body));
  assert.deepEqual((await messages.next()).value, { a: 1 });
  await assert.rejects(messages.next(), { code: 'not_found', message: 'gone' });
});

test('formats headings, durations, sizes, tags and commands', () => {
  assert.equal(clusterHeading({ broken: 4, waiting: 3 }), '4 things are broken, 3 are waiting for you.');
  assert.equal(clusterHeading({ waiting: 1, rollingOut: 2 }), '1 thing is waiting for you.');
  assert.deepEqual(
    [formatEstimate(78_200), formatEstimate(131_000), formatDuration(71_000), formatDuration(-5)],
    ['about 80 s', 'about 2 min', '1m 11s', '0s'],
  );
  assert.equal(formatBytesOfTotal(8.6 * 2 ** 30, 24 * 2 ** 30), '8.6 of 24 GiB');
  assert.deepEqual([imageVersion({ image: 'r.lan:5000/shop/web' }), imageVersion({ image: 'web:1.2@sha256:ab' })], ['latest', '1.2']);
  assert.equal(formatCommand(['mure', "it's; $(odd)", '']), "mure 'it'\\''s; $(odd)' ''");
});

test('names the next run of an idle job, unless its last run failed', () => {
  const job = { name: 'backup', job: true, desired: 1, nextRun: 'next run 2027-01-01 03:00 UTC' };
  assert.equal(serviceHeading(job), 'backup is idle: next run 2027-01-01 03:00 UTC');
  assert.equal(serviceHeading({ ...job, group: 'GROUP_BROKEN' }), 'backup is broken: 0 of 1 completed');
});

test('tells the builds of a pushed image apart', () => {
  const digest = `sha256:${'ab'.repeat(32)}`;
  const service = { name: 'web', image: 'shop_web', pushedImage: digest, desired: 1, running: 1 };
  assert.equal(serviceHeading(service), 'web runs shop_web abababababab');
  assert.equal(imageVersion(service), 'abababababab');
  assert.equal(formatBuild({ digest }), 'abababababab');
  assert.equal(formatBuild({ digest, commit: { id: '1'.repeat(40), dirty: true } }), 'abababababab git:1111111-dirty');
});
