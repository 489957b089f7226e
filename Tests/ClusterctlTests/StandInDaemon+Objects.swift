import HTTP
import Model
import Platform
import Synchronization
import TestSupport

@testable import APIClient
@testable import clusterctl

/// Its jobs, secrets, configs, networks and images.
extension StandInDaemon {
    func addJobs(_ router: inout Router) {
        router.get("/cluster/usage") { request in
            var row = UsageRow(id: "x", name: "\(request.query["of"] ?? "")-\(request.query["sort"] ?? "")", state: "")
            (row.nanoCPUs, row.cpuLimit, row.memoryBytes) = (500_000_000, 2_000_000_000, 1 << 20)
            return try .json([row])
        }
        router.get("/cluster/jobs") { [unowned self] _ in try .json([job]) }
        router.get("/distribution/{name...}/json") { _ in
            .text(#"{"Descriptor":{"mediaType":"x","digest":"sha256:new","size":1},"Platforms":[]}"#)
        }
        router.get("/cluster/jobs/{id}") { [unowned self] _ in try .json(job) }
        router.post("/cluster/jobs/{id}/runs") { [unowned self] request in
            let given = try await request.decode(JobRunRequest.self)
            let parameters = given.parameters
            let known = state.withLock { $0.jobRuns.first { $0.key != nil && $0.key == given.key } }
            let number = state.withLock { state in
                if let known { return known.number }
                let number = UInt64(state.jobRuns.count + 1)
                var run = JobRun(
                    number: number, cause: .request, state: parameters?["RESULT"] == "fail" ? .failed : .complete,
                    startedAt: Timestamp(seconds: 100))
                (run.endedAt, run.parameters, run.taskID) = (Timestamp(seconds: 165), parameters, "task1")
                if run.state == .failed { (run.attempts, run.message) = (3, "exit status 4") }
                run.key = given.key
                state.jobRuns.insert(run, at: 0)
                return number
            }
            try state.withLock { state in
                guard state.lostRunAnswers > 0 else { return }
                state.lostRunAnswers -= 1
                throw HTTPError(.badGateway, "the leader is gone")
            }
            return try .json(JSONValue.object(["Number": .integer(Int64(number)), "New": .bool(known == nil)]))
        }
    }

    private var job: JobSummary {
        JobSummary(
            id: "job1", name: "import", schedule: "@daily", timeZone: "Europe/Berlin", image: "import:1@sha256:old",
            runs: state.withLock { $0.jobRuns })
    }

    func addSecrets(_ router: inout Router) {
        router.get("/volumes") { _ in .text(#"{"Volumes":[]}"#) }
        router.get("/configs") { [unowned self] _ in try .json(state.withLock { $0.configs }) }
        router.post("/configs/create") { [unowned self] request in
            let spec = try await request.decode(FileSpec.self)
            let id = state.withLock { state in
                let id = "config\(state.revision)aaaaaaaaaaaa"
                state.revision += 1
                state.configs.append(Config(id: id, createdAt: WallClock.now(), spec: spec))
                return id
            }
            letOtherClientIn()
            return try .json(JSONValue.object(["ID": .string(id)]), status: .created)
        }
        router.delete("/configs/{id}") { [unowned self] request in
            let id = try request.capture("id")
            state.withLock { state in state.configs.removeAll { $0.id == id } }
            return HTTPResponse(.noContent)
        }
        router.get("/secrets") { [unowned self] _ in try .json(state.withLock { $0.secrets.map(\.shown) }) }
        router.get("/secrets/{id}") { [unowned self] request in
            let id = try request.capture("id")
            return try .json(state.withLock { $0.secrets.first { $0.id == id }?.shown })
        }
        router.post("/secrets/create") { [unowned self] request in
            let spec = try await request.decode(FileSpec.self)
            let id = state.withLock { state in
                let id = "secret\(state.secrets.count + 1)aaaaaaaaaaaa"
                state.secrets.append(Secret(id: id, createdAt: WallClock.now(), spec: spec))
                return id
            }
            letOtherClientIn()
            return try .json(JSONValue.object(["ID": .string(id)]), status: .created)
        }
        router.post("/secrets/{id}/update") { [unowned self] request in
            let (id, spec) = (try request.capture("id"), try await request.decode(FileSpec.self))
            state.withLock { state in
                for index in state.secrets.indices where state.secrets[index].id == id {
                    state.secrets[index].spec.labels = spec.labels
                }
            }
            return HTTPResponse(.ok)
        }
        router.delete("/secrets/{id}") { [unowned self] request in
            let id = try request.capture("id")
            state.withLock { state in state.secrets.removeAll { $0.id == id || $0.spec.name == id } }
            return HTTPResponse(.noContent)
        }
    }

    func addNetworks(_ router: inout Router) {
        router.get("/cluster/network/default") { _ in try .json(DefaultNetwork(isOn: false)) }
        router.get("/networks") { [unowned self] _ in try .json(state.withLock { $0.networks }) }
        router.post("/networks/create") { [unowned self] request in
            let body = try await request.decode(JSONValue.self)
            state.withLock { state in
                state.networks.append(
                    Network(
                        id: "net\(state.networks.count + 1)", createdAt: Timestamp(seconds: 1),
                        name: body["Name"]?.text ?? "",
                        ipam: IPAMConfiguration(config: [.init(subnet: "10.0.1.0/24")]),
                        isInternal: body["Internal"] == .bool(true),
                        labels: body["Labels"]?["com.docker.stack.namespace"]?.text.map {
                            ["com.docker.stack.namespace": $0]
                        } ?? [:]))
            }
            let id = state.withLock { $0.networks.last?.id ?? "" }
            return try .json(JSONValue.object(["Id": .string(id), "Warning": .string("")]), status: .created)
        }
        router.delete("/networks/{id}") { [unowned self] request in
            let id = try request.capture("id")
            let isBusy = state.withLock { state in
                if state.busyAnswers > 0 {
                    state.busyAnswers -= 1
                    return true
                }
                state.networks.removeAll { $0.id == id }
                return false
            }
            if isBusy { throw HTTPError(.forbidden, "network \(id) is in use by a task") }
            return HTTPResponse(.noContent)
        }
    }

    func addBackups(_ router: inout Router) {
        // The answers for a team, which has a volume in the backup `own` only.
        router.get("/cluster/backups") { _ in try .json(BackupListing()) }
        router.post("/cluster/backups/{id}/verify") { _ in throw HTTPError(.forbidden, "access denied") }
        router.post("/cluster/volume-backups/{id}/verify") { _ in HTTPResponse(.ok) }
        router.get("/cluster/volume-backups") { [unowned self] request in
            let now = Timestamp(seconds: 1)
            let record = ClusterVolume(
                NodeVolume(name: "data"), on: state.withLock { $0.nodes[0] }, state: .present, at: now)
            let saved = SavedVolume(snapshotID: "a", size: 1, labels: [:], method: .idle)
            let backup = VolumeBackup(id: "a", of: record, saved, in: ClusterBackup(id: "own", at: now))
            return try .json(request.query["backup"] == "own" ? [backup] : [])
        }
        router.get("/swarm/backup") { [unowned self] _ in
            HTTPResponse(.ok, body: HTTPBody(state.withLock { $0.backup }))
        }
        router.post("/swarm/restore") { [unowned self] request in
            let bytes = try await request.body.collect(upTo: 64 << 20)
            state.withLock { $0.restored = bytes }
            return try .json(
                RestoreAnswer(
                    clusterID: "c", nodeID: "n", address: "10.0.0.1:2377", revision: 7, rows: 1,
                    takenAt: Timestamp(seconds: 1), workers: 0))
        }
    }

    func addImages(_ router: inout Router) {
        router.post("/images/load") { [unowned self] request in
            var count = 0
            for try await piece in request.body { count += piece.count }
            state.withLock { $0.loaded = count }
            return HTTPResponse(.ok, body: HTTPBody("{\"stream\":\"Loaded image: demo:1\\n\"}\n"))
        }
        router.get("/containers/json") { _ in try .json([String]()) }
        router.post("/containers/shop/restart") { _ in throw HTTPError(.notFound, "No such container: shop") }
        router.get("/images/json") { _ in
            HTTPResponse(
                .ok,
                body: HTTPBody(
                    #"[{"Id":"sha256:0123456789abcdef","RepoTags":["demo:1","host:5000/demo:2"],"Created":1,"Size":4200000}]"#
                ))
        }
        router.get("/images/{name...}/json") { [unowned self] request in
            let name = try request.capture("name")
            guard let image = state.withLock({ $0.images[name] }) else {
                throw HTTPError(.notFound, "No such image: \(name)")
            }
            return try .json(image)
        }
        router.get("/images/{name...}/history") { _ in
            HTTPResponse(
                .ok,
                body: HTTPBody(
                    #"[{"Id":"<missing>","Created":1,"CreatedBy":"RUN make\n install","Size":4200000,"Comment":"","Tags":null}]"#
                ))
        }
        router.post("/images/{name...}/tag") { request in
            guard request.captures["name"] == "team/demo:1", request.query["repo"] == "host:5000/x",
                request.query["tag"] == "2"
            else { throw HTTPError(.badRequest, "unexpected \(request.target)") }
            return HTTPResponse(.created)
        }
    }
}
