import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterHeading, imageVersion, serviceImage } from '../../main/resources/dev/mure/cli/command/ui/pages/format.js';
import { countTasks, groupByStack, isStopped, nameInStack } from '../../main/resources/dev/mure/cli/command/ui/pages/services.js';

const COMMIT = '9fceb02d0ae598e95dc970b74767f19372d61af8';
const DIGEST = `sha256:${'3f2a9c1b7d4e5a60'.repeat(4)}`;

test('a service is stopped if it wants no task and needs no attention', () => {
  assert.ok(isStopped({ group: 'GROUP_RUNS' }));
  assert.ok(isStopped({ group: 'GROUP_RUNS', job: true, nextRun: 'no run scheduled' }));
  assert.ok(!isStopped({ group: 'GROUP_RUNS', desired: 1 }));
  assert.ok(!isStopped({ group: 'GROUP_RUNS', removed: true }));
  assert.ok(!isStopped({ group: 'GROUP_RUNS', job: true, global: true, nextRun: 'next run 2031-05-04 03:17 UTC' }));
  assert.ok(!isStopped({ group: 'GROUP_WAITS' }));
});

test("the cluster's heading counts stopped services separately", () => {
  assert.equal(clusterHeading({ services: 158 }, 150), '8 services are running, 150 are stopped.');
  assert.equal(clusterHeading({ services: 2 }, 1), '1 service is running, 1 is stopped.');
  assert.equal(clusterHeading({ services: 2 }, 2), '2 services are stopped.');
  assert.equal(clusterHeading({ services: 2, broken: 1 }, 1), '1 thing is broken.');
});

test('groups services by stack, after those without one', () => {
  const [web, redis, app, db] = [{ name: 'shop_web', stack: 'shop' }, { name: 'redis' }, { stack: 'blog' }, { stack: 'shop' }];
  assert.deepEqual(groupByStack([web, redis, app, db]), [
    { stack: '', services: [redis] },
    { stack: 'blog', services: [app] },
    { stack: 'shop', services: [web, db] },
  ]);
});

test("omits only the prefix of a service's own stack", () => {
  assert.equal(nameInStack({ name: 'shop_web_2', stack: 'shop' }), 'web_2');
  assert.equal(nameInStack({ name: 'shopping', stack: 'shop' }), 'shopping');
  assert.equal(nameInStack({ name: 'shop_', stack: 'shop' }), 'shop_');
  assert.equal(nameInStack({ name: 'shop_web' }), 'shop_web');
});

test('shortens hashes in tags and digests, but no timestamp', () => {
  assert.equal(serviceImage({ image: `registry:5000/team/app:${COMMIT}@${DIGEST}` }), 'app:9fceb02');
  assert.equal(imageVersion({ image: `app:main-${COMMIT}-arm64` }), 'main-9fceb02-arm64');
  assert.equal(imageVersion({ image: 'app:20310504031700123' }), '20310504031700123');
  assert.equal(serviceImage({ image: `registry:5000/app@${DIGEST}` }), 'app@3f2a9c1b7d4e');
  assert.equal(imageVersion({ image: `registry:5000/app@${DIGEST}` }), '3f2a9c1b7d4e');
  assert.equal(imageVersion({ image: 'registry:5000/app' }), 'latest');
});

test("a stack's task count leaves out its jobs", () => {
  const steps = [
    { name: 'web', goodTasks: 2, desiredTasks: 3 },
    { name: 'migrate', goodTasks: 1, desiredTasks: 1 },
  ];
  assert.deepEqual(countTasks(steps, [{ name: 'web' }, { name: 'migrate', job: true }]), { running: 2, desired: 3 });
});
