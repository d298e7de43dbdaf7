import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addTraffic, TRAFFIC_WINDOW_MS } from '../../main/resources/dev/mure/cli/command/ui/pages/cluster/traffic.js';
import { axisMaximum, linePath } from '../../main/resources/dev/mure/cli/command/ui/pages/components/plot.js';
import { describeCertificate } from '../../main/resources/dev/mure/cli/command/ui/pages/format.js';

/** @param {number} requests @param {number} errors @param {string[]} [missingNodes] */
const response = (requests, errors, missingNodes) => ({
  revisions: [{ revision: '2', totalRequests: String(requests), totalErrors: String(errors), latencyP90: '0.004s' }],
  missingNodes,
});

/** @param {import('mure/v1').GetTrafficResponseJson} first @param {import('mure/v1').GetTrafficResponseJson} second */
const measured = (first, second, elapsedMs = 2000) =>
  addTraffic(addTraffic(undefined, first, 0), second, elapsedMs).points.map((point) => point.revisions.get('2'));

test('derives rates from the differences of the totals', () => {
  const expected = [undefined, { requestsPerSecond: 10, errorPercent: 25, latencyMs: 4 }];
  assert.deepEqual(measured(response(100, 1), response(120, 6)), expected);
  assert.deepEqual(measured({}, response(20, 5)), expected);
  assert.deepEqual(measured(response(100, 1), response(100, 1)), [undefined, { requestsPerSecond: 0 }]);
});

test('has no rate across an agent restart, a change of the missing nodes, or a long pause', () => {
  assert.deepEqual(measured(response(100, 1), response(40, 1)), [undefined, {}]);
  assert.deepEqual(measured(response(100, 9), response(140, 1)), [undefined, {}]);
  assert.deepEqual(measured(response(100, 0, ['w1']), response(9000, 0)), [undefined, undefined]);
  assert.deepEqual(measured(response(100, 0), response(120, 0), 60_000), [undefined, undefined]);
});

test('drops the points that have left the window', () => {
  assert.equal(measured({}, {}, TRAFFIC_WINDOW_MS + 1).length, 1);
});

test('rounds the axis up, and interrupts a line where values are missing', () => {
  assert.deepEqual([[], [0.2], [3, 17], [50], [51]].map(axisMaximum), [1, 1, 20, 50, 100]);
  const samples = [0, 5, undefined, 10].map((value, time) => ({ time, value }));
  assert.equal(linePath(samples, { from: 0, to: 4, max: 10 }), 'M0 1000h0L250 500M750 0h0');
});

test('describes the source and expiry of a certificate', () => {
  /** @param {string} source @param {string} notAfter @param {import('mure/v1').DomainJson} [domain] */
  const describe = (source, notAfter, domain) => describeCertificate({ domain, certificate: { source, notAfter } }, Date.UTC(2031, 0, 1));
  assert.equal(describe('https://acme.example/directory', '2031-01-31T00:00:00Z'), 'Certificate from acme.example, expires in 30 days');
  assert.equal(describe('internal', '2031-01-01T05:00:00Z'), 'Certificate from the internal authority, expires in 5 h');
  assert.equal(
    describe('secret:x1', '2030-12-29T00:00:00Z', { certificate: 'tls' }),
    'Certificate from the secret tls, expired 3 days ago',
  );
  assert.equal(describeCertificate({ domain: { tls: 'OFF' } }, 0), 'No TLS');
  assert.equal(describeCertificate({ domain: { tls: 'AUTO' } }, 0), 'No certificate yet');
});
