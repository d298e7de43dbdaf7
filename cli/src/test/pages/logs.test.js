import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logFile, runRange } from '../../main/resources/dev/mure/cli/command/ui/pages/cluster/log.js';

/** @param {string} taskId @param {string[]} seconds @returns {import('mure/v1').ReadLogsResponseJson[]} */
const output = (taskId, seconds) => [
  { source: { taskId, serviceName: taskId, slot: 1, nodeName: 'w1' } },
  { log: { taskId, log: { lines: seconds.map((second) => ({ at: `2026-01-01T00:00:${second}Z`, text: btoa(`at ${second}\n`) })) } } },
];

test('a downloaded log has the wanted lines in time order, and says what is missing', async () => {
  const messages = [...output('a', ['01', '03', '04']), { trouble: "node w2 can't be reached" }, ...output('b', ['02'])];
  assert.deepEqual(await logFile(messages, (line) => line.text !== 'at 04'), [
    '2026-01-01T00:00:01Z a.1@w1 | at 01\n',
    '2026-01-01T00:00:02Z b.1@w1 | at 02\n',
    '2026-01-01T00:00:03Z a.1@w1 | at 03\n',
    "mure | node w2 can't be reached\n",
  ]);
});

test('a downloaded log has more lines than the viewer keeps', async () => {
  assert.equal((await logFile(output('a', Array(3000).fill('01')), () => true)).length, 3000);
});

test('a downloaded log that reaches the limit keeps the newest lines, and says so', async () => {
  const messages = [...output('a', ['05', '06', '07', '08', '09']), ...output('b', ['01'])];
  assert.deepEqual(await logFile(messages, () => true, 2), [
    '2026-01-01T00:00:08Z a.1@w1 | at 08\n',
    '2026-01-01T00:00:09Z a.1@w1 | at 09\n',
    'mure | a download has at most the last 2 lines\n',
  ]);
});

test("a run's log lasts until the next run starts", () => {
  const runs = [
    { startedAt: 'a', endedAt: 'b' },
    { number: '1', startedAt: 'c' },
  ];
  assert.deepEqual(runRange(runs, '0'), { number: '0', since: 'a', until: 'c' });
  assert.deepEqual(runRange(runs, '1'), { number: '1', since: 'c', until: undefined });
  assert.equal(runRange(runs, '7'), undefined);
  assert.equal(runRange(runs, undefined), undefined);
});
