import assert from 'node:assert/strict';
import { test } from 'node:test';
import { searchNodes, searchServices } from '../../main/resources/dev/mure/cli/command/ui/pages/search.js';

test('the search finds domains and ports, and returns those that match', () => {
  const services = [
    { id: 'w', name: 'web', image: 'app:1', ports: [{ publishedPort: 8080, targetPort: 3000 }] },
    { id: 'd', name: 'db', image: 'postgres:17', hostPorts: [{ targetPort: 5432 }] },
  ];
  const domains = [{ serviceId: 'w', url: 'https://shop.test/api', domain: { name: 'shop.test', path: '/api' } }];
  /** @param {string} query */
  const found = (query) => searchServices(services, domains, query).map(({ name, matches }) => [name, ...matches]);
  assert.deepEqual(found(' Shop.T'), [['web', 'shop.test/api']]);
  assert.deepEqual(found('https://shop.test:8443/cart?id=1'), [['web', 'shop.test/api']]);
  assert.deepEqual(found(':8080'), [['web', 'port 8080 → 3000']]);
  assert.deepEqual(found('5432'), [['db', 'port auto-assigned → 5432']]);
  assert.deepEqual(found('postgres'), [['db']]);
  assert.deepEqual(found('port'), []);
  assert.deepEqual(found(''), [['web'], ['db']]);
});

test('an exact match is the service that has the name or the port, or serves the address', () => {
  const services = [
    { id: 'api', name: 'api-site', ports: [{ publishedPort: 23880, targetPort: 53, protocol: /** @type {const} */ ('UDP') }] },
    { id: 'any', name: 'any', image: 'redis:80', ports: [{ publishedPort: 8080, targetPort: 80 }] },
    { id: 'site', name: 'site', ports: [{ publishedPort: 80, targetPort: 80 }] },
    { id: 'tcp', name: 'tcp', hostPorts: [{ publishedPort: 23881, targetPort: 80 }] },
  ];
  const domains = [
    { serviceId: 'api', url: 'http://shop.example.test/api', domain: { name: 'shop.example.test', path: '/api' } },
    { serviceId: 'any', url: 'https://*.example.test', domain: { name: '*.example.test' } },
    { serviceId: 'site', url: 'http://shop.example.test', domain: { name: 'shop.example.test' } },
  ];
  const expected = {
    site: ['site', 'Shop.example.test', 'http://shop.example.test/cart?x=1', 'shop.example.test/cart', 'shop.example.test/apis', '80'],
    api: ['shop.example.test/api', 'https://shop.example.test:8080/api/v1#top', '23880/udp'],
    any: ['blog.example.test/api', ':8080'],
    tcp: ['23881/tcp', 'http://127.0.0.1:23881/', 'localhost:23881', 'http://[::1]:23881/a'],
    '': ['', 'shop.example', 'a.b.example.test', '23880/tcp', '2388', 'redis:80'],
  };
  for (const [id, queries] of Object.entries(expected)) {
    for (const query of queries) {
      const exact = searchServices(services, domains, query).filter((service) => service.exact);
      assert.equal(exact.map((service) => service.id).join(), id, query);
    }
  }
});

test("a node's whole name is an exact match", () => {
  assert.deepEqual(searchNodes([{ name: 'a10' }, { name: 'A1' }, { name: 'b' }], 'a1 '), [
    { name: 'a10', exact: false },
    { name: 'A1', exact: true },
  ]);
});
