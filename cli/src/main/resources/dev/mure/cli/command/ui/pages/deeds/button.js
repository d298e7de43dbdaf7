// A button does nothing but open its dialog. Those who may only look have none.
/** @import { Action } from './deeds.js' */
import { App } from '../cluster/hooks.js';
import { html, useContext } from '../preact.js';
import { DEEDS } from './deeds.js';

/** @param {{action: Action, main?: boolean}} props */
export function Button({ action, main }) {
  const { admin, outage, ask } = useContext(App);
  const label = DEEDS[action.kind ?? 'KIND_UNSPECIFIED']?.label;
  if (!admin || !label) return null;
  return html`<button class=${main ? 'main' : ''} disabled=${Boolean(outage)} onClick=${() => ask(action)}>${label}</button>`;
}
