// The pages beside the overview, by the first word of their address.
import { Missing } from '../parts/panels.js';
import { html } from '../preact.js';
import { EventsPage } from './events.js';
import { NodePage } from './node.js';
import { ServicePage } from './service.js';
import { ShellPage } from './shell.js';
import { StackPage } from './stack.js';

const PAGES = new Map(Object.entries({ services: ServicePage, nodes: NodePage, stacks: StackPage, events: EventsPage, shell: ShellPage }));

/** @param {{kind: string, name: string}} route */
export function Page({ kind, name }) {
  const Chosen = PAGES.get(kind);
  return Chosen ? html`<${Chosen} key=${name} name=${name} />` : html`<${Missing} title="There is no such page." sub="" />`;
}
