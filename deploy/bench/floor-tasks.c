// The work that placing tasks cannot avoid. For one service after the other, the leader commits its tasks, sends them to their agents
// over TLS, and commits the agents' reports with a later batch. A service's network is committed before the service, and each of its
// nodes gets all its endpoints in the message with the tasks. Nodes take turns. There is no API, catalog, database or heartbeat.
//
// The leader prints the tasks a second, once the reports of all tasks are committed.
#include <stdbool.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>

#include "floor-log.h"

// The bytes of compact records: IDs of 25 characters, names, addresses and times. Their content is never read.
enum { SPEC_BYTES = 256, TASK_BYTES = 128, REPORT_BYTES = 64, ENDPOINT_BYTES = 80 };
enum { EVENTS_LIMIT = 512 };

static struct {
    struct {
        uint32_t tasks, size;
    } header;
    char bytes[BATCH_LIMIT];
} message;
static SSL *followers[2];
static int events;

static SSL *watched(SSL *link) {
    SSL_set_read_ahead(link, 1);
    if (epoll_ctl(events, EPOLL_CTL_ADD, SSL_get_fd(link), &(struct epoll_event){EPOLLIN, {.ptr = link}})) err(1, "epoll");
    return link;
}

static void send_message(SSL *link, uint32_t tasks, size_t size) {
    if (size > sizeof message.bytes) errx(1, "a message is too long: use more services");
    message.header.tasks = tasks;
    message.header.size = size;
    if (SSL_write(link, &message, sizeof message.header + size) <= 0) errx(1, "the other side is gone");
}

// Calls the handler for each message that has arrived. Returns the number of their tasks.
static long receive_messages(bool waits, void (*handle)(SSL *)) {
    struct epoll_event ready[EVENTS_LIMIT];
    long tasks = 0;
    for (int index = 0, count = epoll_wait(events, ready, EVENTS_LIMIT, waits ? -1 : 0); index < count; index++) {
        SSL *link = ready[index].data.ptr;
        do {
            read_all(link, &message.header, sizeof message.header);
            if (message.header.size > sizeof message.bytes) errx(1, "a message is too long");
            read_all(link, message.bytes, message.header.size);
            tasks += message.header.tasks;
            handle(link);
        } while (SSL_has_pending(link));
    }
    return tasks;
}

static void send_report(SSL *leader) { send_message(leader, message.header.tasks, message.header.tasks * REPORT_BYTES); }

static void run_agents(const char *leader, int count) {
    for (int agent = 0; agent < count; agent++) watched(connect_to(leader));
    for (;;) receive_messages(true, send_report);
}

static void commit(void) {
    replicate(followers);
    batch.size = 0;
}

static void append(size_t size) {
    if (batch.size + size > sizeof batch.bytes) commit();
    batch.size += size;
}

static void append_report(SSL *agent) {
    (void)agent;
    append(message.header.size);
}

static void place_service(SSL *agents[], int agent_count, int replicas, bool has_network) {
    static long placed;
    if (has_network) {
        append(SPEC_BYTES);
        commit();
    }
    append(SPEC_BYTES);
    for (int task = 0; task < replicas; task++) append(TASK_BYTES);
    commit();
    size_t shared = SPEC_BYTES + (has_network ? SPEC_BYTES + (size_t)replicas * ENDPOINT_BYTES : 0);
    for (int node = 0; node < agent_count && node < replicas; node++) {
        uint32_t tasks = replicas / agent_count + (node < replicas % agent_count);
        send_message(agents[(placed + node) % agent_count], tasks, shared + (size_t)tasks * TASK_BYTES);
    }
    placed += replicas;
}

static double seconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec + now.tv_nsec / 1e9;
}

static void lead(int listener, int agent_count, int services, int replicas, bool has_networks) {
    if (agent_count < 1 || services < 1 || replicas < 1) errx(64, "agents, services and replicas must be at least 1");
    SSL *agents[agent_count];
    for (int agent = 0; agent < agent_count; agent++) agents[agent] = watched(secure(accept(listener, NULL, NULL), SSL_accept));
    double start = seconds();
    long reported = 0;
    for (int service = 0; service < services; service++) {
        place_service(agents, agent_count, replicas, has_networks);
        for (long more; (more = receive_messages(false, append_report));) reported += more;
    }
    while (reported < (long)services * replicas) reported += receive_messages(true, append_report);
    commit();
    printf("%.0f\n", reported / (seconds() - start));
}

int main(int argc, char **argv) {
    static const char usage[] = "usage: floor-tasks PEM PORT, and one of\n  follow LOG\n  agents LEADER AGENTS\n"
                                "  lead LOG FOLLOWER FOLLOWER AGENTS SERVICES REPLICAS [networks]";
    if (argc < 5) errx(64, usage);
    prepare_links(argv[1], argv[2]);
    events = epoll_create1(0);
    if (!strcmp(argv[3], "follow") && argc == 5) follow(open_member(argv[4]));
    if (!strcmp(argv[3], "agents") && argc == 6) run_agents(argv[4], atoi(argv[5]));
    bool has_networks = argc == 11 && !strcmp(argv[10], "networks");
    if (strcmp(argv[3], "lead") || argc != 10 + has_networks) errx(64, usage);
    int listener = open_member(argv[4]);
    for (int index = 0; index < 2; index++) followers[index] = connect_to(argv[5 + index]);
    lead(listener, atoi(argv[7]), atoi(argv[8]), atoi(argv[9]), has_networks);
}
