FROM debian:13-slim
RUN apt-get update && apt-get install -y --no-install-recommends python3-consul python3-requests && rm -rf /var/lib/apt/lists/*
COPY elect.py /
USER nobody
CMD ["/usr/bin/python3", "/elect.py"]
