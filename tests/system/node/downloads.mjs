// downloads.mjs - a web server for the example's jobs; see worker.bats.
//
// It prints its URL, and answers with the path. A path that begins with /held is answered when the
// file `go` exists, and /missing with 404. The file `requests` has each start and each abort.

import {appendFileSync, existsSync} from 'node:fs';
import {createServer} from 'node:http';
import {setTimeout as sleep} from 'node:timers/promises';

const server = createServer(async ({url}, reply) => {
	appendFileSync('requests', `began ${url}\n`);
	reply.on('close', () => reply.writableEnded || appendFileSync('requests', `aborted ${url}\n`));
	while (url.startsWith('/held') && !existsSync('go'))
		await sleep(50);
	reply.statusCode = url === '/missing' ? 404 : 200;
	reply.end(url);
}).listen(0, '127.0.0.1', () => console.log(`http://127.0.0.1:${server.address().port}`));
