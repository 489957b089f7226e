// Commands of `clusterctl` that a manager runs with the caller's rights (StackCommand.swift).

import { path, send } from '../cluster/client.js';
import { markChanged } from '../cluster/state.js';
import { redraw } from '../ui/draw.js';
import { h } from '../ui/element.js';
import { errorText } from '../ui/format.js';
import { preformatted, warnings } from '../ui/parts.js';
import { withComposeKeys } from '../ui/words.js';

/** @typedef {{Command: string, Options?: (string | false)[], Arguments?: string[], Input?: string}} Command */

/** The end of the output of a command that has succeeded. */
const SUCCESS = '\x04ok';
/** A line of a plan that needs the user's agreement (Hazards.swift). */
const HAZARD = /^!! (.*)\n/gm;

/** @param {string} route @param {Command} command */
const request = (route, command) =>
  send('POST', route, { body: { ...command, Options: command.Options?.filter(Boolean) } });

/**
 * The complaint of a command that has failed, or all its output.
 * @param {string} output
 */
const complaint = (output) => (output.split(/^clusterctl: /m).pop() ?? '').trim();

/**
 * The plan of a command, and its run.
 * @param {string} stack
 * @param {Command} command
 * @param {() => Child} [afterwards] Shown once it has succeeded.
 * @returns {Promise<import('./dialog.js').Plan>}
 */
export async function planCommand(stack, command, afterwards) {
  const output = await (await request(path`/cluster/stacks/${stack}/command/plan`, command)).text();
  if (!output.endsWith(SUCCESS)) throw new Error(complaint(output));
  const hazards = [...output.matchAll(HAZARD)].map(([, line]) => line);
  const text = withComposeKeys(output.slice(0, -SUCCESS.length).replace(HAZARD, ''));
  // What needs the user's agreement comes first, because it would be missed at the end of a long plan.
  const requests = [...text.matchAll(/^ {2}! (.*)$/gm)].map(([, line]) => `the service ${line}`);
  // The dialog applies a plan only after the user has agreed to its hazards.
  const Options = [...new Set([...(command.Options ?? []), hazards.length > 0 && '--yes'])];
  return {
    hazards,
    view: [warnings(requests), h('div.output', preformatted(text))],
    apply: () => runCommand(stack, { ...command, Options }, afterwards),
  };
}

/**
 * Starts a command, and returns its progress.
 * @param {string} stack
 * @param {Command} command
 * @param {() => Child} [afterwards]
 * @returns {Promise<() => import('./dialog.js').Progress>}
 */
export async function runCommand(stack, command, afterwards) {
  const response = await request(path`/cluster/stacks/${stack}/command`, command);
  const run = { output: '', hasEnded: false };
  const follow = async () => {
    const reader = /** @type {ReadableStream} */ (response.body).getReader();
    const decoder = new TextDecoder();
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      run.output += decoder.decode(piece.value, { stream: true });
      redraw();
    }
  };
  follow().catch((error) => {
    run.output += `clusterctl: the connection was lost, and the command may still be running (${errorText(error)})`;
  }).finally(() => {
    run.hasEnded = true;
    markChanged('action');
  });
  return () => {
    const view = h('div.output', preformatted(run.output.replace(SUCCESS, '')));
    if (!run.hasEnded) return { tone: 'busy', text: 'in progress', view };
    if (run.output.endsWith(SUCCESS)) return { tone: 'good', text: 'done', view: [afterwards?.(), view] };
    return { tone: 'bad', text: `failed: ${complaint(run.output).split('\n')[0]}`, view };
  };
}
