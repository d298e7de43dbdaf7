// What a program does with a service by way of dockerode. Its one argument is the socket of a manager.
const Docker = require('dockerode');
const {setTimeout: pause} = require('timers/promises');

async function until(check) {
  while (!(await check())) {
    await pause(100);
  }
}

async function main(socketPath) {
  const docker = new Docker({socketPath});
  // dockerode repeats the spec in a header when it creates, and in the query when it updates.
  const {id} = await docker.createService({
    Name: 'node',
    TaskTemplate: {ContainerSpec: {Image: 'counting:1', Env: [`KEY=${'k'.repeat(40000)}`]}},
    Mode: {Replicated: {Replicas: 2}},
    UpdateConfig: {Parallelism: 1, Monitor: 1e9},
  });
  const service = docker.getService(id);
  const image = async () => (await service.inspect()).Spec.TaskTemplate.ContainerSpec.Image;
  const runs = async (count, wanted) => {
    const tasks = await docker.listTasks({filters: {service: [id], 'desired-state': ['running']}});
    return tasks.filter(task => task.Status.State === 'running'
        && task.Spec.ContainerSpec.Image === wanted).length === count;
  };
  await until(() => runs(2, 'counting:1'));
  console.log(`created with 2 replicas of ${await image()}`);

  const logs = await service.logs({stdout: true, tail: 3});
  let text = Buffer.isBuffer(logs) ? logs : Buffer.concat(await logs.toArray());
  // Each line has eight bytes in front, of which the last four are its length.
  for (let length; text.length > 0; text = text.subarray(8 + length)) {
    length = text.readUInt32BE(4);
    if (!/^[0-9]+\n$/.test(text.subarray(8, 8 + length).toString())) {
      throw new Error(`a line that no task wrote: ${text}`);
    }
  }
  console.log('its tasks count');

  const seen = await service.inspect();
  seen.Spec.TaskTemplate.ContainerSpec.Image = 'steered:1';
  await service.update({version: seen.Version.Index, ...seen.Spec});
  await until(async () => (await service.inspect()).UpdateStatus?.State === 'completed');
  console.log(`updated to ${await image()}`);

  const updated = await service.inspect();
  await service.update({version: updated.Version.Index, rollback: 'previous', ...updated.Spec});
  await until(() => runs(2, 'counting:1'));
  console.log(`back at ${await image()}`);

  await service.remove();
  console.log('removed');

  const events = await docker.getEvents({since: 1, until: Math.ceil(Date.now() / 1000), filters: {service: [id]}});
  const actions = Buffer.concat(await events.toArray()).toString().trim().split('\n').map(line => JSON.parse(line).Action);
  console.log('events:', ...new Set(actions));
}

main(process.argv[2]).catch(e => {
  console.error(e);
  process.exit(1);
});
