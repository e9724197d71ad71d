// worker.mjs - a producer and a worker of a queue, for Node.js 26; see raft-http(5)
//
//   node worker.mjs add QUEUE URL        queue a job, and print its index
//   node worker.mjs work QUEUE           run jobs, one at a time, until SIGTERM
//   node worker.mjs result QUEUE INDEX   wait for a job, and print its result
//
// RAFT_ENDPOINTS has the members' URLs, with commas. If the cluster has certificates, put a
// token into RAFT_TOKEN, and the path of ca.pem into NODE_EXTRA_CA_CERTS.

import {createHash, randomUUID} from 'node:crypto';
import {hostname} from 'node:os';
import {setTimeout as sleep} from 'node:timers/promises';

// Do one job, and return its result as text, at most 256 KiB. Replace this function by your own.
//
// Stop when `signal` aborts: the job was cancelled, or another worker is about to get it. Never
// block the event loop, which renews the lease; give long computations to node:worker_threads.
async function handle(data, signal) {
	const reply = await fetch(data.toString(), {signal});
	if (!reply.ok)
		throw new Error(`the download has the status ${reply.status}`);
	const hash = createHash('sha256');
	for await (const chunk of reply.body)
		hash.update(chunk);
	return hash.digest('hex');
}

// ---- requests ----

const REQUEST_MS = 3000;
const PASSING = [429, 503, 504, 507]; // The statuses of a fault that passes.
const members = (process.env.RAFT_ENDPOINTS ?? 'http://127.0.0.1:7400').split(',');
const credentials = process.env.RAFT_TOKEN ? {Authorization: `Bearer ${process.env.RAFT_TOKEN}`} : {};

class Refusal extends Error {
	constructor(status, body) {
		super(`status ${status}: ${body.trim()}`);
		this.status = status;
	}
}

// Send a request to one member after another, until one serves or refuses it, or `signal` aborts.
// So the request must be safe to repeat. Returns the reply's lines, and when the request was sent.
async function request(method, path, {body, headers, signal, repeatOn = PASSING} = {}) {
	for (;;) {
		const member = members[0], sentAt = performance.now();
		try {
			const reply = await fetch(member + path, {
				method, body, headers: {Accept: 'application/json', ...credentials, ...headers},
				signal: AbortSignal.any([AbortSignal.timeout(REQUEST_MS), ...signal ? [signal] : []]),
			});
			const text = await reply.text();
			if (!reply.ok)
				throw new Refusal(reply.status, text);
			return {lines: text.split('\n').filter(Boolean).map(line => JSON.parse(line)), sentAt};
		} catch (error) {
			signal?.throwIfAborted();
			if (error instanceof Refusal && !repeatOn.includes(error.status))
				throw error;
			if (error.status !== 404)
				console.error(`${member}: ${(error.cause ?? error).message}`);
		}
		if (members[0] === member)
			members.push(members.shift());
		await sleep(200);
	}
}

const escaped = encodeURIComponent;
const dataOf = entry => 'data' in entry ? Buffer.from(entry.data) : Buffer.from(entry.data_base64, 'base64');

// ---- a producer ----

async function add(queue, data) {
	const {lines: [{index}]} = await request('POST', `/v1/keys/${escaped(queue)}`,
		{body: data, headers: {'Idempotency-Key': `${randomUUID()}/1`}});
	return index;
}

async function result(queue, index) {
	const path = `/v1/jobs/${escaped(queue)}`;
	// The group exists from its first worker's start on.
	await request('GET', `${path}?limit=1&brief`, {repeatOn: [404, ...PASSING]});
	let job;
	do
		({lines: [job]} = await request('GET', `${path}?index=${escaped(index)}&brief&wait=2s`));
	while (!['done', 'failed', 'cancelled', 'unknown'].includes(job.state));
	if (job.state !== 'done')
		throw new Error(`job ${index} has the state ${job.state}`);

	const {lines} = await request('GET', `/v1/log?key=${escaped(`@run/each/${queue}/${index}`)}&from=${index}`);
	const run = lines.length > 0 ? dataOf(lines.at(-1)) : Buffer.from('{}\n');
	const start = run.indexOf('\n') + 1, head = JSON.parse(run.subarray(0, start));
	if (head.end !== 'done' || !('stdout' in head) || head.stdout_cut)
		throw new Error(`job ${index} is done, but its result was not kept`);
	return run.subarray(start, start + head.stdout).toString();
}

// ---- a worker ----

// A worker's membership of the group, which lasts as long as its lease.
class Worker {
	#lease = new AbortController();
	#timer;

	constructor(queue, {worker, if: condition, ttl_ms: ttlMs}) {
		Object.assign(this, {queue, name: worker, condition, ttlMs});
	}

	static async join(queue, signal) {
		const {lines: [joined]} = await request('POST',
			`/v1/workers/${escaped(queue)}?key=${escaped(queue)}&tries=3&host=${escaped(hostname())}&pid=${process.pid}`,
			{signal, repeatOn: [409, ...PASSING]});
		return new Worker(queue, joined);
	}

	get isLost() {
		return this.#lease.signal.aborted;
	}

	// Report an outcome, if there is one, and renew the lease. Returns the claim, and its job.
	async take(parameters, outcome) {
		try {
			const {lines, sentAt} = await request('POST', `/v1/take/${escaped(this.queue)}?worker=${this.name}&${parameters}`,
				{body: outcome && JSON.stringify(outcome), signal: this.#lease.signal});
			clearTimeout(this.#timer);
			// The last second of the lease is for the job to stop in.
			this.#timer = setTimeout(() => this.#lease.abort(), sentAt + this.ttlMs - 1000 - performance.now()).unref();
			return lines;
		} catch (error) {
			if (error.status === 412)
				this.#lease.abort();
			throw error;
		}
	}

	// Send a heartbeat, and return whether the job should go on.
	async #isWanted(claim, hasBegun) {
		const [now] = await this.take('most=0');
		return now.claim === claim.claim && now.cancel.length === 0 && (hasBegun || !now.paused);
	}

	// A result that the cluster refuses, as on an almost full disk, does not fail the job.
	async #keep(job, head, output) {
		const key = `@run/each/${this.queue}/${job.index}`;
		const data = `${JSON.stringify({...head, stdout: Buffer.byteLength(output)})}\n${output}`;
		await request('POST', `/v1/keys?reserved&if=${escaped(this.condition)}`, {
			body: `${JSON.stringify({key, data})}\n${JSON.stringify({key, type: 'delete'})}\n`,
			headers: {'Content-Type': 'application/x-ndjson', 'Raft-Priority': 'low'},
			signal: this.#lease.signal, repeatOn: PASSING.filter(status => status !== 507),
		}).catch(error => console.error(`the result of job ${job.index} is not kept: ${error.message}`));
	}

	// Call handle(), and keep its result. Returns how the job has ended.
	async #attempt(claim, job, signal) {
		const began = new Date();
		try {
			const output = (await handle(dataOf(job), signal)).toWellFormed();
			signal.throwIfAborted();
			await this.#keep(job, {host: hostname(), began, ms: Date.now() - began, end: 'done',
				try: claim.ranges[0].failed + 1}, output);
			return {end: 'done'};
		} catch (error) {
			console.error(`job ${job.index}: ${error.message}`);
			return signal.aborted ? {end: 'stopped'} : {end: 'status', number: 1};
		}
	}

	// Run the job of a claim, with a heartbeat each second. A cancelled job has no line.
	async run(claim, job) {
		// Wait out the pause before another try. The last heartbeat proves that the lease is fresh.
		for (const due = performance.now() + claim.pause_ms; ; await sleep(200)) {
			if (!job || !await this.#isWanted(claim, false))
				return {end: 'returned'};
			if (performance.now() >= due)
				break;
		}
		const cancel = new AbortController();
		const attempt = this.#attempt(claim, job, AbortSignal.any([this.#lease.signal, cancel.signal]));
		try {
			while (!await Promise.race([attempt, sleep(1000)])) {
				if (!await this.#isWanted(claim, true))
					cancel.abort();
			}
		} finally {
			cancel.abort();
			await attempt;
		}
		return attempt;
	}
}

// Run jobs until `stop` aborts. The job that is running then may finish.
async function work(queue, stop) {
	while (!stop.aborted) {
		let worker, outcome;
		try {
			worker = await Worker.join(queue, stop);
			while (!stop.aborted) {
				const [claim, job] = await worker.take('most=1&wait=1s', outcome);
				outcome = claim.claim === 0 || stop.aborted ? undefined :
					{claim: claim.claim, index: claim.ranges[0].index, ...await worker.run(claim, job)};
			}
			await worker.take('leave', outcome);
		} catch (error) {
			// After a lost lease, another worker gets the job, and this one joins again.
			if (!worker?.isLost && error !== stop.reason)
				throw error;
		}
	}
}

// ---- the command line ----

async function main(command, queue, argument) {
	if (command === 'add' && argument !== undefined) {
		console.log(`${await add(queue, argument)}`);
	} else if (command === 'result' && argument !== undefined) {
		console.log(await result(queue, argument));
	} else if (command === 'work' && queue !== undefined) {
		const stop = new AbortController();
		for (const name of ['SIGTERM', 'SIGINT'])
			process.once(name, () => stop.abort());
		await work(queue, stop.signal);
	} else {
		throw new Error('usage: node worker.mjs add QUEUE URL | work QUEUE | result QUEUE INDEX');
	}
}

await main(...process.argv.slice(2)).catch(error => {
	console.error(`worker.mjs: ${error.message}`);
	process.exitCode = 1;
});
