// Maps the first route segment to a page, for all pages except the overview.
import { useCluster } from '../cluster/hooks.js';
import { NotFound } from '../components/panels.js';
import { html } from '../preact.js';
import { EventsPage } from './events.js';
import { NodePage } from './node.js';
import { ServicePage } from './service.js';
import { ShellPage } from './shell.js';
import { StackPage } from './stack.js';
import { VolumesPage } from './volumes.js';

const PAGES = new Map(
  Object.entries({ services: ServicePage, nodes: NodePage, stacks: StackPage, volumes: VolumesPage, events: EventsPage, shell: ShellPage }),
);

function UnknownPage() {
  // Reports whether the header may say "live".
  useCluster();
  return html`<${NotFound} title="There is no such page." subtitle="" />`;
}

/** @param {{kind: string, name: string}} route */
export function Page({ kind, name }) {
  const Component = PAGES.get(kind);
  return Component ? html`<${Component} key=${name} name=${name} />` : html`<${UnknownPage} />`;
}
