"""Installs the client libraries and their peers in target/calls, and starts the programs of lib/calls."""
import contextlib
import shutil
import subprocess

from .harness import HOME, java

SOURCES, FOLDER = HOME / "bench/lib/calls", HOME / "target/calls"
LIBRARIES = ["typescript", "asyncio", "threads", "java"]


def install(language: str) -> None:
    """Installs this checkout's library as a user would, and the peer's."""
    shutil.copytree(SOURCES, FOLDER, dirs_exist_ok=True)
    unbuilt = shutil.ignore_patterns("node_modules", "dist", "build")
    for package in "python", "typescript":
        shutil.rmtree(FOLDER / package / "src", ignore_errors=True)
        shutil.copytree(HOME / "client" / package, FOLDER / package, ignore=unbuilt, dirs_exist_ok=True)
    script = {
        "typescript": "(cd typescript; npm ci --silent; npm pack --silent); npm install --silent ./typescript/replog-*.tgz",
        "java": "mvn -q -B dependency:copy-dependencies -DoutputDirectory=jars",
    }.get(language, "[ -d venv ] || python3 -m venv venv; venv/bin/pip install -q -r requirements.txt ./python")
    subprocess.run(["bash", "-ec", script], cwd=FOLDER, check=True, stdout=subprocess.DEVNULL)


def start(stack: contextlib.ExitStack, language: str, program: str, *arguments: object) -> subprocess.Popen[str]:
    """Starts a program with pipes. It ends with its input."""
    install(language)
    command = {
        "typescript": ["node", f"{program}.js"],
        "java": [java(), "-cp", f"{HOME}/target/replog.jar:jars/*", f"{program.title()}.java"],
    }.get(language, ["venv/bin/python", f"{program}.py"])
    return stack.enter_context(subprocess.Popen(
        [*command, *map(str, arguments)], cwd=FOLDER, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
