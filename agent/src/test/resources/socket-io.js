// `server NAME` runs a Socket.IO server until its input ends, and prints its port.
// `clients PORT...` connects 30 clients through the nodes with these ports, and prints the outcome of each.
const http = require('node:http');
const net = require('node:net');
const { Server } = require('socket.io');
const { io } = require('socket.io-client');

const TIMEOUT = 60_000;

function serve(name) {
  const server = http.createServer();
  new Server(server, { upgradeTimeout: TIMEOUT }).on('connection', (socket) => socket.on('name', (reply) => reply(name)));
  server.listen(0, '127.0.0.1', () => console.log(server.address().port));
  process.stdin.on('end', () => process.exit()).resume();
}

// Starts with polling and upgrades to a WebSocket, as by default. Outside a browser, cookies need `withCredentials`.
function connect(port) {
  return new Promise((resolve) => {
    const socket = io(`http://localhost:${port}`, { withCredentials: true, forceNew: true, reconnection: false, timeout: TIMEOUT });
    const engine = socket.io.engine;
    socket.on('connect_error', (error) => resolve(error.message));
    socket.on('disconnect', resolve);
    engine.on('upgradeError', (error) => resolve(error.message));
    engine.on('upgrade', () => socket.emit('name', (name) => resolve(`${engine.transport.name} to ${name}`)));
  });
}

function runClients(ports) {
  let connections = 0;
  const loadBalancer = net.createServer((client) => {
    const node = net.connect(ports[connections++ % ports.length], '127.0.0.1');
    client.on('error', () => node.destroy());
    node.on('error', () => client.destroy());
    client.pipe(node).pipe(client);
  });
  loadBalancer.listen(0, 'localhost', async () => {
    for (let i = 0; i < 30; i++) {
      console.log(await connect(loadBalancer.address().port));
    }
    process.exit();
  });
}

const [role, ...args] = process.argv.slice(2);
if (role === 'server') {
  serve(args[0]);
} else {
  runClients(args.map(Number));
}
