import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatCommand } from '../../main/resources/dev/mure/cli/command/ui/pages/format.js';
import { splitCommand } from '../../main/resources/dev/mure/cli/command/ui/pages/terminal/command.js';

test('splits a command as a shell does', () => {
  assert.deepEqual(splitCommand(' sh  -c "echo a b" '), ['sh', '-c', 'echo a b']);
  assert.deepEqual(splitCommand(String.raw`a\ b 'c\"' "d\"\n'" e""f '' $G`), ['a b', 'c\\"', 'd"\\n\'', 'ef', '', '$G']);
  assert.deepEqual(splitCommand(' '), []);
});

test('reads the command line that the page shows', () => {
  const args = ['psql', '-c', `select 'a "b"' \\g`, ''];
  assert.deepEqual(splitCommand(formatCommand(args)), args);
});

test('rejects an unfinished quote or escape', () => {
  for (const line of ['sh -c "echo a', "echo it's", 'echo "a\\"', 'echo \\']) assert.equal(splitCommand(line), undefined, line);
});
