// A shell in a task. xterm.js is loaded only when it is needed.

import { get, path, post } from '../cluster/client.js';
import { may } from '../cluster/rights.js';
import { cluster } from '../cluster/state.js';
import { openSocket } from '../cluster/stream.js';
import { redraw, retain } from '../ui/draw.js';
import { h } from '../ui/element.js';
import { errorText } from '../ui/format.js';
import { button, status } from '../ui/parts.js';

const SHELL = ['sh', '-c', 'command -v bash >/dev/null && exec bash || exec sh'];
/** The code of a WebSocket that ended without a close frame (RFC 6455, section 7.4.1). */
const ABNORMAL_CLOSURE = 1006;

/** @type {Promise<unknown> | undefined} */
let library;

/** @param {Api.Task} task */
export function mayOpenTerminal(task) {
  return task.State === 'running' && may('write', 'container', cluster.service.get(task.ServiceID)?.Spec.Labels);
}

/** @param {Api.Task} task */
export function terminalView(task) {
  const attempts = retain(`terminals ${task.ID}`, () => ({ count: 0 }));
  const shell = retain(`terminal ${task.ID} ${attempts.count}`, (lifetime) => new Shell(task, lifetime));
  const reopen = () => {
    attempts.count += 1;
    redraw();
  };
  return [
    h('div.toolbar',
      h('span.spread', { role: 'status' }, status(shell.state)),
      shell.state.tone === 'good' && h('span.muted', 'Ctrl+D exits the shell and releases the keyboard.'),
      ['idle', 'bad'].includes(shell.state.tone) && button('Open again', reopen)),
    h('div.terminal-box', shell.element),
  ];
}

class Shell {
  /** @param {Api.Task} task @param {AbortSignal} lifetime */
  constructor(task, lifetime) {
    this.element = document.createElement('div');
    /** @type {State} */
    this.state = { tone: 'busy', text: 'connecting' };
    this.open(task, lifetime).catch((error) => this.report('bad', errorText(error)));
  }

  /** @param {Tone} tone @param {string} text */
  report(tone, text) {
    this.state = { tone, text };
    redraw();
  }

  /** @param {Api.Task} task @param {AbortSignal} lifetime */
  async open(task, lifetime) {
    library = library ?? loadLibrary();
    /** @type {[Api.TaskDetail, unknown]} */
    const [{ Status }] = await Promise.all([get(path`/tasks/${task.ID}`), library]);
    const { Id } = await post(path`/containers/${Status.ContainerStatus?.ContainerID ?? ''}/exec`, {
      Cmd: SHELL, Env: ['TERM=xterm-256color'], Tty: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
    });
    if (lifetime.aborted) return;

    const { fontFamily, backgroundColor: background } = getComputedStyle(this.element);
    const terminal = new Terminal({ fontFamily, fontSize: 13, rendererType: 'dom', theme: { background } });
    terminal.open(this.element);
    const socket = openSocket(path`terminal/${Id}`);
    const resizes = new ResizeObserver(() => this.fit(terminal, Id));
    const decoder = new TextDecoder();
    socket.onopen = () => terminal.focus();
    // The first output shows that the process exists, so that it can be given its size.
    socket.addEventListener('message', () => {
      this.report('good', 'connected');
      resizes.observe(this.element);
    }, { once: true });
    socket.onmessage = ({ data }) => terminal.write(decoder.decode(data, { stream: true }));
    socket.onclose = ({ code }) => {
      resizes.disconnect();
      // The browser handles all keys from now on, so that Tab leaves the terminal.
      terminal.attachCustomKeyEventHandler(() => false);
      if (code === ABNORMAL_CLOSURE) {
        // The user may still be typing. The focus stays here, or those keys would act as the page's shortcuts.
        this.report('bad', 'the connection was lost');
        return;
      }
      this.report('idle', 'the shell has exited');
      if (this.element.contains(document.activeElement)) document.querySelector('main')?.focus();
    };
    const type = (/** @type {string} */ text) => socket.readyState === WebSocket.OPEN && socket.send(text);
    if (terminal.onData) terminal.onData(type);
    else terminal.on('data', type);
    lifetime.addEventListener('abort', () => {
      socket.onmessage = null;
      socket.close();
      terminal.dispose();
    });
  }

  /**
   * Gives the terminal as many cells as fit.
   * @param {Terminal} terminal
   * @param {string} execID
   */
  fit(terminal, execID) {
    const row = this.element.querySelector('.xterm-rows > div');
    if (!row?.clientWidth) return;
    const scrollbarWidth = 16;
    const columns = Math.floor(((this.element.clientWidth - scrollbarWidth) * terminal.cols) / row.clientWidth);
    const rows = Math.floor(this.element.clientHeight / row.clientHeight);
    terminal.resize(columns, rows);
    // It fails only if the shell has exited, which the socket reports.
    post(path`/exec/${execID}/resize?h=${rows}&w=${columns}`).catch(() => {});
  }
}

function loadLibrary() {
  const files = [
    Object.assign(document.createElement('link'), { rel: 'stylesheet', href: 'vendor/xterm.css' }),
    Object.assign(document.createElement('script'), { src: 'vendor/xterm.js' }),
  ];
  document.head.append(...files);
  return Promise.all(files.map((file) => new Promise((resolve, reject) => {
    file.onload = resolve;
    file.onerror = () => {
      library = undefined;
      reject(new Error('xterm.js cannot be loaded. Use \'clusterctl exec\' instead'));
    };
  })));
}
