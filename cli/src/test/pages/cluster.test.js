import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messagesOf } from '../../main/resources/dev/mure/cli/command/ui/pages/cluster/api.js';
import { Log } from '../../main/resources/dev/mure/cli/command/ui/pages/cluster/log.js';
import { clusterAfter, serviceAfter } from '../../main/resources/dev/mure/cli/command/ui/pages/cluster/pictures.js';
import { about, bytesOfAll, clusterHeading, commandLine, span, tagOf } from '../../main/resources/dev/mure/cli/command/ui/pages/words.js';

test('changes of the cluster add up, and a whole picture replaces all', () => {
  const first = clusterAfter(undefined, {
    whole: true,
    cluster: { services: 2 },
    services: [
      { id: 'a', name: 'w10' },
      { id: 'b', name: 'w9' },
    ],
  });
  const second = clusterAfter(first, { services: [{ id: 'c', name: 'w2' }], removedServiceIds: ['b'] });
  assert.deepEqual([second.sums, second.services.map((it) => it.name)], [{ services: 2 }, ['w2', 'w10']]);
  assert.equal(clusterAfter(second, {}).services, second.services);
  assert.deepEqual(clusterAfter(second, { whole: true }).services, []);
});

test('a rollout is gone with a service that has none', () => {
  const tasks = [{ task: { slot: 1 } }, { task: { slot: 2 } }];
  const first = serviceAfter(undefined, { service: { rollout: {} }, rollout: { done: 1 }, course: { lanes: 1 }, tasks });
  assert.deepEqual(serviceAfter(first, { partial: true }).course, { lanes: 1 });
  const last = serviceAfter(first, { partial: true, service: {}, removedSlots: [2] });
  assert.deepEqual([last.rollout, last.course, last.tasks], [undefined, undefined, tasks.slice(0, 1)]);
});

test('a log is text, is bounded, and knows where to go on', () => {
  const log = new Log();
  log.take({ source: { taskId: 't', serviceName: 'web', slot: 2, nodeName: 'w1' } });
  const line = { at: '2026-01-01T00:00:00Z', text: Buffer.from('\x1b[31mgrün\x1b[m\x07\r\n').toString('base64') };
  log.take({ log: { taskId: 't', log: { lines: Array.from({ length: 3000 }, (_, at) => ({ ...line, number: at + 1 })) } } });
  assert.deepEqual([log.lines.length, log.lines[0]?.source, log.lines[0]?.text], [2000, 'web.2@w1', 'grün']);
  assert.deepEqual(log.received(), [{ taskId: 't', position: { at: line.at, number: 3000 } }]);
});

test('messages are found in any pieces, and an end with an error is thrown', async () => {
  const end = '{"error":{"code":"not_found","message":"gone"}}';
  const bytes = Buffer.from(`\0\0\0\0\x07{"a":1}\x04\0\0\0\0\x02\0\0\0${String.fromCharCode(end.length)}${end}`);
  const body = new ReadableStream({
    start(controller) {
      for (const byte of bytes) controller.enqueue(Uint8Array.of(byte));
      controller.close();
    },
  });
  const messages = messagesOf(new Response(body));
  assert.deepEqual((await messages.next()).value, { a: 1 });
  await assert.rejects(messages.next(), { code: 'not_found', message: 'gone' });
});

test('words', () => {
  assert.equal(clusterHeading({ broken: 4, waiting: 3 }), '4 things are broken, 3 wait for you.');
  assert.equal(clusterHeading({ waiting: 1, rollingOut: 2 }), '1 thing waits for you.');
  assert.deepEqual([about(78_200), about(131_000), span(71_000), span(-5)], ['about 80 s', 'about 2 min', '1m 11s', '0s']);
  assert.equal(bytesOfAll(8.6 * 2 ** 30, 24 * 2 ** 30), '8.6 of 24 GiB');
  assert.deepEqual([tagOf('r.lan:5000/shop/web'), tagOf('web:1.2@sha256:ab')], ['latest', '1.2']);
  assert.equal(commandLine(['mure', "it's; $(odd)", '']), "mure 'it'\\''s; $(odd)' ''");
});
