import http.client, itertools, json, logging, ssl, threading, time

MEMBERS = ["host1", "host2", "host3"]
TLS = "/etc/flags-tls/"
current, loaded = {}, threading.Event()

def is_on(name):
    return current.get(name) is True

def follow(member):
    global current
    context = ssl.create_default_context(cafile=TLS + "ca.pem")
    context.load_cert_chain(TLS + "cert.pem", TLS + "key.pem")
    link = http.client.HTTPSConnection(
        member, 7400, timeout=5, context=context)
    query, known = "", {}
    while True:
        link.request("GET", "/v1/keys/flags" + query, headers=known)
        reply = link.getresponse()
        body = reply.read()
        if "Raft-Node" not in reply.headers:
            raise OSError(f"status {reply.status}, of no member")
        if reply.status == 200:
            current = dict(json.loads(body))
            known = {"If-None-Match": reply.headers["ETag"]}
        elif reply.status == 404:
            current, known = {}, {}
        elif reply.status != 304:
            raise OSError(body)
        loaded.set()
        query = "?wait=3s"

def run():
    for member in itertools.cycle(MEMBERS):
        try:
            follow(member)
        except Exception as error:
            logging.warning("flags: %s: %s", member, error)
            time.sleep(1)

threading.Thread(target=run, daemon=True).start()
loaded.wait(10)
