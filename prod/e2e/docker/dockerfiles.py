"""Dockerfiles with today's common idioms, which all share one context.

Each puts its result into /out. BASE stands for an image with busybox.
"""

FILES = {
    "src/main.txt": "release 1\n",
    "src/lib/util.txt": "util\n",
    "src/debug.log": "ignored\n",
    "src/keep.log": "kept\n",
    "package.json": "{}\n",
    "package-lock.json": "locked\n",
    "two words": "quoted\n",
    ".dockerignore": "**/*.log\n!src/keep.log\nREADME.md\n",
}
# Runs in the context before each round of builds.
PREPARE = "ln -sfn src/main.txt current; tar -cf src.tar src/main.txt"
EDIT = "echo release 2 >src/main.txt"

# Debian 12's buildah builds these.
PLAIN = {
    "everything": "FROM BASE\nWORKDIR /out\nCOPY . .",
    "lock-first": """FROM BASE
WORKDIR /out
COPY package*.json ./
RUN cat package*.json >installed
COPY src src""",
    "stages": """FROM BASE AS build
COPY src /src
RUN tr a-z A-Z </src/main.txt >/program
FROM scratch
COPY --from=build /program /out/""",
    "stage-by-number": """FROM BASE
COPY src /src
FROM BASE
COPY --from=0 /src /out""",
    "inherited-stage": """FROM BASE AS base
WORKDIR /out
FROM base AS unused
RUN false
FROM base
COPY src/main.txt .""",
    "arguments": """ARG IMAGE=BASE
FROM ${IMAGE}
ARG FILE=main.txt
ENV PLACE=/out
COPY src/${FILE} $PLACE/""",
    "platform": """FROM --platform=$BUILDPLATFORM BASE
ARG TARGETARCH
COPY src/main.txt /out/$TARGETARCH""",
    "owner": """FROM BASE
RUN mkdir -m 777 /out
COPY --chown=1000:1000 --chmod=640 src/main.txt /out/
USER 1000:1000
RUN cp /out/main.txt /out/own""",
    "json-form": """FROM BASE
COPY ["two words", "src/main.txt", "/out/"]
RUN ["ln", "-s", "main.txt", "/out/link"]""",
    "continued": """from BASE
SHELL ["/bin/sh", "-eo", "pipefail", "-c"]
copy package.json \\
  # The program:
  src/main.txt /out/
RUN cat /out/main.txt \\
  | wc -c >/out/size""",
    "removal": "FROM BASE\nCOPY src /out\nRUN rm -r /out/lib",
    "archive": "FROM BASE\nADD src.tar /out/",
    "link": "FROM BASE\nCOPY current /out/main.txt",
    "from-image": """FROM scratch
COPY --from=BASE /bin/busybox /out/
COPY src/main.txt /out/""",
    "on-build": """FROM BASE AS base
ONBUILD COPY src /out
FROM base
RUN touch /out/done""",
    "cache-mount": """FROM BASE
COPY src /out
RUN --mount=type=cache,target=/cache,sharing=locked touch /cache/used""",
    "secret": """FROM BASE
COPY src /out
RUN --mount=type=secret,id=token cat /run/secrets/token >/out/token""",
    "mounted-context": """FROM BASE
RUN --mount=type=bind,target=/c mkdir /out && cp /c/src/main.txt /out""",
    "mount-without-type": """FROM BASE
RUN --mount=target=/c mkdir /out && cp /c/src/main.txt /out""",
    "mounted-file": """FROM BASE
WORKDIR /out
RUN --mount=type=bind,source=src/main.txt,target=/main cp /main .""",
    "mounted-stage": """FROM BASE AS build
COPY src /src
FROM BASE
RUN --mount=type=bind,from=build,source=/src,target=/s cp -r /s /out""",
    "named-context": "FROM BASE\nCOPY --from=sources main.txt /out/",
}
# These need Docker, or a newer buildah.
NEWER = {
    "here-document": """FROM BASE
COPY src /out
RUN <<END
set -e
cp /out/main.txt /out/copy
END""",
    "inline-file": """FROM BASE
COPY src /out
COPY <<-"END" /out/settings
port=$PORT
END""",
    "mount-here": """FROM BASE
WORKDIR /c
RUN --mount=type=bind,target=. mkdir /out && cp src/main.txt /out""",
    "no-network": """FROM BASE
COPY src /out
RUN --network=none touch /out/done""",
    "copy-link": "FROM BASE\nCOPY --link src /out",
    "stage-case": """FROM BASE AS Build
COPY src /out
FROM BASE
COPY --from=build /out /out""",
}
