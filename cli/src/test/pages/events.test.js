import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeEvent, showsText } from '../../main/resources/dev/mure/cli/command/ui/pages/events.js';

/** @param {string} type @param {Record<string, string>} values */
const event = (type, values, action = 'update') =>
  describeEvent({ type, action, attributes: Object.entries({ name: 'x', ...values }).map(([key, value]) => ({ key, value })) });

const expires = '2031-03-27T13:47:34Z';
const next = { 'revision.old': '1', 'revision.new': '3' };

/** @type {[string, Record<string, string>, string][]} */
const ROWS = [
  ['service', { changed: 'env URL,limit-memory', ...next }, 'was updated | changed env URL, limit-memory | revision 1 → 3'],
  ['service', { changed: 'env A', 'changed.omitted': '7' }, 'was updated | changed env A and 7 more'],
  ['service', { 'image.old': 'a:1', 'image.new': 'a:2', ...next }, 'was updated | image a:1 → a:2 | revision 1 → 3'],
  ['service', { 'replicas.old': '1', 'replicas.new': '0' }, 'was scaled | replicas 1 → 0'],
  ['service', { restart: 'true', ...next }, 'was restarted | revision 1 → 3'],
  ['service', { restart: 'true', slot: '2' }, 'had slot 2 restarted'],
  ['service', { run: 'started', ...next }, 'started a run | revision 1 → 3'],
  ['service', { run: 'started', 'run.number': '4' }, 'started its run 4'],
  ['service', { 'run.result': 'failed', 'run.number': '4', 'run.error': 'exit 3' }, 'failed its run 4 | exit 3'],
  ['service', { 'updatestate.new': 'completed', revision: '3' }, 'is rolled out | revision 3'],
  ['service', { 'updatestate.new': 'rollback_started', 'updatestate.error': 'exit 1' }, 'is rolling back | exit 1'],
  ['service', { 'problem.new': 'domain-failing', 'problem.message': '9 of 9', revision: '4' }, 'is failing requests | 9 of 9'],
  ['service', { 'problem.new': 'none', revision: '4' }, 'is no longer failing requests | revision 4 has recovered or stopped'],
  ['service', { 'problem.new': 'update-judged-bad', 'problem.message': 'slow' }, 'had its update judged bad | slow'],
  ['service', { 'problem.new': 'directory-left-behind', 'problem.message': 'on n1' }, 'left a directory behind | on n1'],
  ['service', {}, 'was updated'],
  ['node', { changed: 'label zone' }, 'was updated | changed label zone'],
  ['node', { 'state.old': 'ready', 'state.new': 'down' }, 'is down | state ready → down'],
  ['node', { routes: 'timed-out', message: 'tasks stop' }, 'did not confirm its new routes in time | tasks stop'],
  ['node', { 'problem.new': 'history-lost', 'problem.message': 'see explain' }, 'has a problem | see explain'],
  ['node', { 'problem.new': 'none' }, 'agrees with the cluster again'],
  ['volume', { backup: 'started' }, 'is being backed up'],
  ['volume', { backup: 'succeeded', 'problem.new': 'none' }, 'was backed up'],
  ['volume', { backup: 'failed', 'backup.error': 'disk full' }, 'had a failed backup | disk full'],
  ['volume', { 'problem.new': 'backup-failed', 'problem.message': 'denied' }, 'had a failed backup | denied'],
  ['volume', { 'problem.new': 'backup-overdue', 'problem.message': 'was due' }, 'has an overdue backup | was due'],
  ['volume', { 'problem.new': 'none' }, 'no longer has a problem with its backups'],
  ['volume', { 'shrank.message': 'to 1 MiB' }, 'has shrunk | to 1 MiB'],
  ['volume', { move: 'started', from: 'n1', to: 'n2' }, 'is being moved from n1 to n2'],
  ['volume', { move: 'cancelled', from: 'n1', to: 'n2', message: 'no space' }, 'was not moved from n1 to n2 | no space'],
  ['volume', { restore: 'completed', from: 'n1', to: 'n2' }, 'was restored on n2'],
  ['domain', { certificate: 'issued', expires, 'problem.new': 'none' }, 'got a certificate | valid until 2031-03-27'],
  ['domain', { certificate: 'expiring', expires }, 'has an expiring certificate | valid until 2031-03-27'],
  ['domain', { 'problem.new': 'unresolved', 'problem.message': 'no DNS record' }, 'has a problem | no DNS record'],
  ['domain', { 'problem.new': 'none' }, 'has recovered'],
  ['domain', { path: '/admin', 'protection.removed': 'allow' }, 'lost a protection at /admin | allow'],
  ['secret', {}, 'got new content'],
  ['image', {}, 'was pushed again'],
];

test('says what happened', () => {
  for (const [type, values, expected] of ROWS) {
    const { description, reason, changes } = event(type, values);
    assert.equal([description, reason, ...changes].filter(Boolean).join(' | '), expected);
  }
});

test('calls the user of a socket local', () => {
  assert.equal(event('node', { by: "an operator on a manager's machine" }).by, 'local');
});

test('the filter matches every text of a row, and no other', () => {
  for (const [type, values, expected] of ROWS) {
    for (const text of [`${type} x`, 'the cluster', ...expected.split(' | ')]) assert.ok(showsText(event(type, values), text), text);
  }
  const failed = event('service', { 'task.node': 'n1', 'task.error': 'non-zero exit (3)', 'task.id': 'abc', by: 'ann' }, 'task-failed');
  const found = ['', ' EXIT ', 'on n1: non-zero', 'ann', 'the cluster', 'abc'].map((query) => showsText(failed, query));
  assert.deepEqual(found, [true, true, true, true, false, false]);
  assert.ok(showsText(event('service', { 'replicas.old': '1', 'replicas.new': '2' }), 'replicas 1 -> 2'));
});
