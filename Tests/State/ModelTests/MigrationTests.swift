import FoundationEssentials
import Model
import Platform
import Testing

struct MigrationTests {
    /// The object after all steps, which must change nothing when they are applied again.
    private func converted<Object: ClusterObject>(_ object: Object) throws -> Object {
        var once = object
        for step in Migration.allCases { step.convert(&once) }
        var twice = try stored(once)
        for step in Migration.allCases { step.convert(&twice) }
        #expect(twice == once)
        return twice
    }

    private func node(_ fields: String) throws -> Node {
        try decoded(
            Node.self,
            """
            {"ID": "n", "Version": {"Index": 1}, "CreatedAt": "2026-01-01T00:00:00Z", "UpdatedAt": "2026-01-01T00:00:00Z",
             "Spec": {"Role": "worker", "Availability": "active"},
             "Description": {"Hostname": "h", "Platform": {}, "Resources": {}, "Engine": {"EngineVersion": "0.3.0"}}, \(fields)}
            """)
    }

    private func task(_ status: TaskStatus) -> ClusterTask {
        var task = ClusterTask(
            id: "t", createdAt: .zero, spec: TaskSpec(containerSpec: ContainerSpec(image: "a:1")), serviceID: "s",
            serviceName: "web", slot: 1, nodeID: nil)
        task.status = status
        return task
    }

    private func service() throws -> Service {
        Service(id: "web", createdAt: .zero, spec: try decoded(ServiceSpec.self, #"{"TaskTemplate": {}}"#))
    }

    private func decoded<Value: Decodable>(_ type: Value.Type, _ json: String) throws -> Value {
        try JSONDecoder().decode(type, from: Data(json.utf8))
    }

    private func stored<Value: Codable>(_ value: Value) throws -> Value {
        try JSONDecoder().decode(Value.self, from: try JSONEncoder().encode(value))
    }

    @Test(
        arguments: [
            ("waiting for volume data on node a: another task there is still stopping", .awaitsVolume),
            ("waiting for volume data: it is not restored yet", .volumeNeedsPerson),
            (
                "waiting for volume d: d is on a, b. Choose a node with 'clusterctl volume bind x.1 NODE'",
                .volumeNeedsPerson
            ),
            ("waiting for the other services of the stack, which may share its volumes", .awaitsStack),
            ("waiting for low.1 to stop, of lower priority", .displacing),
            ("displaced by high.1, priority 90 over 10", .displaced),
            ("volume data stays on node a: down", .leftData),
            ("task: non-zero exit (137): out of memory", .outOfMemory),
            ("task: non-zero exit (137): the host was restarted, exit code unknown", .lost),
            ("task: stopped before it was done", .lost),
            ("the container was lost while the node was down", .lost),
            ("task: non-zero exit (1)", .exited),
            ("no suitable node", nil),
        ] as [(String, TaskReason?)])
    func errorOfAReleasedTaskHasItsReason(error: String, reason: TaskReason?) throws {
        let status = TaskStatus(timestamp: .zero, state: .failed, error: error)
        #expect(status.reason == nil)
        #expect(try converted(task(status)).status.reason == reason)
    }

    @Test(
        arguments: [
            ("joined", .joined), ("not heard of since the leader changed", .leaderChanged),
            ("clusterd was stopped, its tasks keep running", .daemonStopped), ("left the cluster", .left),
            ("heartbeat failure", nil),
        ] as [(String, NodeReason?)])
    func messageOfAReleasedNodeHasItsReason(message: String, reason: NodeReason?) throws {
        #expect(try converted(node(#""Status": {"State": "down", "Message": "\#(message)"}"#)).status.reason == reason)
    }

    @Test func statedReasonCountsWhateverTheWordsAndEndsWithThem() throws {
        var status = TaskStatus(timestamp: .zero, state: .pending, error: "displaced by other words")
        status.reason = .awaitsVolume
        #expect(try converted(task(status)).status.reason == .awaitsVolume)
        status.error = "no suitable node"
        #expect(status.reason == nil)
    }

    @Test func reasonOfALaterVersionIsKept() throws {
        let status = try decoded(NodeStatus.self, #"{"State": "down", "Message": "joined", "Reason": "later"}"#)
        #expect(try stored(status).reason?.rawValue == "later")
    }

    @Test func onlyAnAutomaticRollbackHasAFailure() throws {
        let version = { ServiceVersion(of: try service(), number: 1, createdAt: .zero, author: nil, reason: $0) }
        let failure = { try converted(version($0)).updateFailure }
        #expect(try failure("rollback due to failure or early termination of task t1")?.taskID == "t1")
        #expect(try failure("rollback because 9 of 10 requests failed") == .init("because 9 of 10 requests failed"))
        #expect(try ["rollback", "rollback to 3", "updated"].compactMap(failure) == [])
        var stated = try version("rollback due to failure or early termination of task t1")
        stated.updateFailure = .init("why", taskID: "t2")
        #expect(try converted(stated).updateFailure?.taskID == "t2")
    }

    @Test func flagsAreFilledFromSentencesAndClearedByANewMessage() throws {
        var (settings, service) = (StackSettings(of: "shop", at: .zero), try service())
        settings.upstream = try decoded(
            StackSettings.Upstream.self, #"{"URL": "u", "IntervalSeconds": 60, "Problem": "commit 1a has failed: x"}"#)
        service.updateStatus = UpdateStatus(state: "updating", message: "update in progress")
        let starting = TaskStatus(
            timestamp: .zero, state: .starting, message: "waiting for the container to be healthy")
        var upstream = try #require(try converted(settings).upstream)
        var update = try #require(try converted(service).updateStatus)
        var status = try converted(task(starting)).status
        var node = try converted(node(#""Status": {"State": "ready"}, "Problem": "/data is full or nearly full""#))
        let flags = { [upstream.hasCommitFailed, update.isRoutine, status.awaitsHealth, node.hasFullDisk] }
        #expect(flags() == [true, true, true, true])
        upstream.problem = "other words"
        update.message = "other words"
        status.message = "other words"
        node.problem = "other words"
        #expect(flags() == [false, false, false, false])
    }

    @Test(
        arguments: [
            ("", nil), (#", "Features": \#(1 << 27 | 1 << 21 | 1)"#, [.rsync, .restic, .ipv6, .btrfs]),
            (#", "Features": \#(0xF6DF_EF7F), "Abilities": ["rsync"]"#, [.rsync, .imageSharing]),
            (#", "Features": \#(0xF6DF_EF5F), "Abilities": []"#, []),
        ] as [(String, [HostAbility]?)])
    func abilitiesAreFilledFromTheMask(fields: String, abilities: [HostAbility]?) throws {
        #expect(try converted(node(#""Status": {"State": "ready"}"# + fields)).abilities == abilities)
    }
}
