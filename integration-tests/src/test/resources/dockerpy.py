"""What a program does with a service by way of docker-py. Its one argument is the socket of a manager."""
import sys
import time

import docker

client = docker.DockerClient(base_url='unix://' + sys.argv[1])
began = int(time.time())


def wait_for(image):
    def runs(task):
        return task['Status']['State'] == 'running' and task['Spec']['ContainerSpec']['Image'] == image
    while sum(map(runs, client.services.get('python').tasks({'desired-state': 'running'}))) < 2:
        time.sleep(0.1)


service = client.services.create('counting:1', name='python', mode=docker.types.ServiceMode('replicated', 2),
                                 update_config=docker.types.UpdateConfig(parallelism=1, monitor=10**9))
wait_for('counting:1')
print('created with', service.attrs['Spec']['Mode'])
print('its tasks count:', next(service.logs(stdout=True)).strip().isdigit())

service.reload()
service.update(image='steered:1')
wait_for('steered:1')
print('updated')

# It has no word for a rollback, so programs send what was there before.
service.reload()
service.update(image=service.attrs['PreviousSpec']['TaskTemplate']['ContainerSpec']['Image'])
wait_for('counting:1')
print('back')

service.remove()
events = client.events(since=began, until=int(time.time()) + 1, filters={'service': 'python'}, decode=True)
print('events:', *sorted({event['Action'] for event in events}))
