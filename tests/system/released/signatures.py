"""signatures.py - print what the module raftkit offers, as interface-6.txt has it.

Each parameter is a fact of its own, so a function may get more optional ones.
"""

import inspect

import raftkit


def function_facts(name, function):
    parameters = dict(inspect.signature(function).parameters)
    parameters.pop("self", None)
    required = 0
    for position, p in enumerate(parameters.values(), 1):
        place = "keyword" if p.kind is p.KEYWORD_ONLY else position
        required += p.default is p.empty
        yield f"{name}() {place} {p.replace(annotation=p.empty)}"
    yield f"{name}() needs {required}"
    yield f"{name}()"


def facts(name, value):
    if inspect.isclass(value) and issubclass(value, raftkit.Error):
        yield f"{name} is an Error with code {value.code}"
    elif callable(value):
        yield from function_facts(name, value)
        for method, function in inspect.getmembers(value, inspect.isfunction):
            yield from function_facts(f"{name}.{method}", function)


for exported in raftkit.__all__:
    for fact in facts(exported, getattr(raftkit, exported)):
        print("python", fact)
