/** @import * as v1 from 'mure/v1' */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeBackups,
  describeHolder,
  volumeState,
  volumesHeading,
} from '../../main/resources/dev/mure/cli/command/ui/pages/volumes.js';

const NOW = Date.parse('2026-01-01T12:00:00Z');

test('describes the newest backup, the next one, and a failed or overdue one', () => {
  assert.deepEqual(describeBackups({}, NOW), { newest: 'never', activity: '', problem: '' });
  const newest = '2026-01-01T11:30:00Z';
  assert.equal(describeBackups({ backups: { newest, newestRisk: 'n2 is down' } }, NOW).newest, '30 min ago (n2 is down)');
  assert.deepEqual(
    describeBackups({ backups: { newest, status: { nextDue: '2026-01-01T12:30:00Z' }, problem: { message: 'disk full' } } }, NOW),
    {
      newest: '30 min ago',
      activity: 'next in 30 min',
      problem: 'The last backup failed: disk full',
    },
  );
  assert.deepEqual(
    describeBackups({ backups: { status: { runs: [{ state: 'RUNNING' }] }, message: 'n2 is down', problem: { overdue: true } } }, NOW),
    { newest: 'never', activity: 'backing up: n2 is down', problem: 'Overdue' },
  );
});

test('a volume needs attention if its backups have a problem or its users have lost their data', () => {
  /** @type {v1.VolumeNodeJson} */
  const down = { state: 'NODE_STATE_DOWN', users: ['db.1'] };
  /** @type {v1.VolumeViewJson[]} */
  const views = [
    { nodes: [down] },
    { backups: { problem: { overdue: true } } },
    { nodes: [{ users: ['db.1'] }], move: {} },
    { nodes: [{ users: ['db.1'] }, { ...down, outdated: true }] },
    { nodes: [{ state: 'NODE_STATE_DOWN' }] },
  ];
  assert.deepEqual(views.map(volumeState), ['broken', 'broken', 'rolling', 'runs', 'idle']);
  assert.equal(volumesHeading(views), '2 volumes need attention.');
  assert.equal(describeHolder({ ...down, deleting: true, error: 'busy' }), 'is down, is deleting it: busy');
});
