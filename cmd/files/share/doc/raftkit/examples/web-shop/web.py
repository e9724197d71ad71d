import logging
import raftkit

def enqueue(order):
    try:
        raftkit.append(order, key="shop/orders")
    except raftkit.OutcomeUnknown:
        logging.exception("the order may be in the queue")
        return "504 Gateway Timeout"
    except raftkit.Error:
        logging.exception("the order is not in the queue")
        return "503 Service Unavailable"
    return "202 Accepted"

def app(environ, start_response):
    # Authenticate the customer and validate the order here.
    size = int(environ.get("CONTENT_LENGTH") or 0)
    order = environ["wsgi.input"].read(min(size, 65536))
    is_whole = size > 0 and len(order) == size
    status = enqueue(order) if is_whole else "400 Bad Request"
    start_response(status, [("Content-Length", "0")])
    return []
