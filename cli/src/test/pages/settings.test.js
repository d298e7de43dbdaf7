import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeCommand,
  describeFailureAction,
  describeHealthCheck,
  variablesOf,
} from '../../main/resources/dev/mure/cli/command/ui/pages/settings.js';

test('lists variables by name, with the value that takes precedence', () => {
  assert.deepEqual(variablesOf({ env: ['URL=a', 'EMPTY=', 'URL=b?c=d\ne'] }), [
    ['EMPTY', ''],
    ['URL', 'b?c=d\ne'],
  ]);
});

test('shows the entrypoint and its arguments as one command line', () => {
  assert.deepEqual(describeCommand({ command: ['sh', '-c'], args: ['echo $A'] }), { note: '', line: "sh -c 'echo $A'" });
  assert.deepEqual(describeCommand({ args: ['--port', '80'] }), { note: "the image's entrypoint, if any, then", line: '--port 80' });
  assert.deepEqual(describeCommand({}), { note: "the image's", line: '' });
});

test('describes each kind of health check', () => {
  assert.deepEqual(describeHealthCheck({ test: ['CMD-SHELL', 'curl -f localhost || exit 1'], interval: '90s', retries: 2 }), {
    check: 'curl -f localhost || exit 1',
    note: 'every 1m 30s, unhealthy after 2 failures',
  });
  assert.equal(describeHealthCheck({ test: ['CMD', 'check', 'a b'] }).check, "check 'a b'");
  assert.deepEqual(describeHealthCheck({ probe: { port: 80, httpPath: '/healthz' }, timeout: '0.5s', startPeriod: '60s' }), {
    check: 'GET :80/healthz',
    note: 'timeout 500 ms, start period 1m',
  });
  assert.equal(describeHealthCheck({ probe: { port: 5432 } }).check, 'TCP :5432');
  assert.deepEqual(describeHealthCheck({ test: ['NONE'], interval: '5s' }), { check: '', note: 'disabled' });
  assert.deepEqual(describeHealthCheck({ interval: '5s' }), { check: '', note: "the image's, every 5s" });
  assert.deepEqual(describeHealthCheck(undefined), { check: '', note: "the image's, if any" });
});

test('a deployment rolls back a service whose own failure action is to pause', () => {
  assert.equal(describeFailureAction('PAUSE', false), 'pause');
  assert.equal(describeFailureAction('PAUSE', true), 'roll back the stack; outside a deployment, pause');
  assert.equal(describeFailureAction('CONTINUE', true), 'continue');
});
