import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planRollback } from '../../main/resources/dev/mure/cli/command/ui/pages/actions/rollback.js';

test('rolls back to the default target', async () => {
  const { request } = await planRollback({ service: 'web' }, async () => ({ revision: '1' }));
  assert.deepEqual(request, { service: 'web' });
});

test('offers the previous release if the exact rollback would only undo a restart', async () => {
  const planned = await planRollback({ service: 'web' }, async ({ toRevision }) =>
    toRevision ? { revision: toRevision } : { revision: '2', previousRelease: '1' },
  );
  assert.deepEqual(planned, { request: { service: 'web', toRevision: '1' }, plan: { revision: '1' }, skipsRestart: true });
});
