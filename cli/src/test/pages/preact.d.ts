// Types of `/preact.js`, which is htm's standalone bundle with Preact and its hooks.
export { html, render } from 'htm/preact';
export { createContext } from 'preact';
export * from 'preact/hooks';
