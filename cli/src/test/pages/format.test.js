import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeStoppedServices,
  formatDiskSpace,
  formatOutcome,
  formatReserved,
  revisionMarks,
  serviceHeading,
  stackRollback,
} from '../../main/resources/dev/mure/cli/command/ui/pages/format.js';

test("says that a node's meters show reservations", () => {
  assert.deepEqual(formatReserved({ nanoCpus: '500000000' }, { memoryBytes: String(24 * 1024 ** 3), nanoCpus: '2000000000' }), {
    memory: '0 of 24 GiB reserved',
    cpus: '0.5 of 2 CPU reserved',
  });
});

test("gives a disk's free space its own unit, because little may be left", () => {
  assert.equal(formatDiskSpace({ freeBytes: String(39 * 1024 ** 2), sizeBytes: String(24 * 1024 ** 3) }), '39 MiB of 24 GiB free');
  assert.equal(formatDiskSpace({ sizeBytes: String(24 * 1024 ** 3) }), '0 B of 24 GiB free');
});

test('does not call the current revision of a broken service stable', () => {
  assert.equal(revisionMarks({ current: true, revision: { stable: true } }, false), 'current, stable');
  assert.equal(revisionMarks({ current: true, revision: { stable: true } }, true), 'current, was stable');
  assert.equal(revisionMarks({ rollbackTarget: true, revision: { stable: true } }, true), 'stable, rollback target');
  assert.equal(revisionMarks({ revision: { stable: true, rejected: true } }, true), 'rejected');
});

test("shows the manager's outcome unless it is a plain success", () => {
  assert.equal(formatOutcome(undefined), '');
  assert.equal(formatOutcome({ result: 'SUCCEEDED', reason: 'update completed' }), '');
  assert.equal(formatOutcome({ result: 'SUCCEEDED', degraded: true, reason: 'a task failed' }), 'A task failed.');
  assert.equal(formatOutcome({ result: 'JOB_FAILED', reason: 'job failed: timed out' }), 'Job failed: timed out.');
});

test('asks for attention after an automatic rollback of a stack, but not after a requested one', () => {
  const stack = /** @type {const} */ ({ state: 'ROLLOUT_STATE_ROLLBACK_COMPLETED', endedAt: '1970-01-01T00:00:00Z' });
  assert.deepEqual(stackRollback({ ...stack, failedService: 'shop_web' }, 0), {
    group: 'GROUP_WAITS',
    note: 'rolled back just now: shop_web failed',
  });
  assert.deepEqual(stackRollback(stack, 120_000), { group: 'GROUP_RUNS', note: 'rolled back 2 min ago' });
  assert.deepEqual(stackRollback({ ...stack, failedService: 'shop_web', aborted: true }, 0), stackRollback(stack, 0));
  assert.equal(stackRollback({ state: 'ROLLOUT_STATE_ROLLBACK_PAUSED' }, 0)?.group, 'GROUP_BROKEN');
  assert.equal(stackRollback({ state: 'ROLLOUT_STATE_COMPLETED' }, 0), undefined);
});

test("a service's heading names the share of requests that a new image gets", () => {
  const rollout = /** @type {const} */ ({ pauseCause: 'PAUSE_CAUSE_FAILURE', slots: 1, done: 1, sharePercent: 50 });
  assert.equal(
    serviceHeading({ name: 'web', image: 'web:2', rollout }),
    'web is paused after a failure: 1 of 1 run web:2, which gets 50% of the requests',
  );
});

test('names the services that a drain leaves without a task', () => {
  const db = { serviceName: 'db', stopsService: true };
  assert.equal(describeStoppedServices([db, db, { serviceName: 'web' }]), 'This leaves db without a running task.');
  assert.equal(describeStoppedServices([{ serviceName: 'web' }]), '');
});
