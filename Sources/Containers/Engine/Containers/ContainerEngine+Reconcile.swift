import DockerAPI
import Glibc
import Images
import Platform

/// The start of the engine: brings the records, conmon's files and the runtime's list into agreement. Running containers are left alone.
extension ContainerEngine {
    func adoptContainers() async throws {
        let known = try await runtimes.list()
        for status in known where table[status.id] == nil {
            // The runtime's root belongs to this engine alone.
            log.warning("removing a container without a record", ["container": status.id])
            try? await runtimes.maker(of: status.id).delete(status.id, force: true)
        }
        let statuses = Dictionary(known.map { ($0.id, $0) }) { first, _ in first }
        let records = table.all.sorted { $0.id < $1.id }
        for record in records {
            let isIdle = record.state == .created || record.state == .exited && statuses[record.id] == nil
            containerVolumes.register(record.specification, isRunning: !isIdle)
        }
        for record in records { await adopt(record, statuses[record.id]) }
        do {
            try await networking.adopt(table.all.filter { $0.isStandalone && $0.isAlive })
        } catch {
            log.error("cannot restore the networks of containers", ["error": String(describing: error)])
        }
        try await sweep()
        await containerVolumes.unmountUnused()
        stage = .serving
        for record in records {
            send(.engineOpened, to: record.id)
            forwardLog(of: record)
        }
        if !isRotatingLogs { rotateLogs() }
    }

    private func adopt(_ record: ContainerRecord, _ status: OCIRuntime.Status?) async {
        let id = record.id
        switch record.life.phase {
        case .created: await remount(record)
        case .starting: await adoptStart(of: record, status)
        case .exited, .restarting: if status != nil { send(.leftoversFound, to: id) }
        case .running(let run), .paused(let run):
            if let code = exits.code(of: id) {
                send(.ended(exit(of: record, code: code)), to: id)
            } else if run.process?.isAlive == true || run.monitor?.isAlive == true {
                // A monitor without its process is about to write the exit file.
                log.info("container adopted", ["container": id, "name": record.name])
                send(.adopted, to: id)
                // A pause may have begun or ended without a record.
                if status?.status == "paused", record.state == .running { send(.paused, to: id) }
                if status?.status == "running", record.state == .paused { send(.resumed, to: id) }
            } else if run.process?.isOfFormerBoot == true || !Files.exists(paths(id).persistDirectory) {
                send(.endedByReboot(loss(of: record, LostContainer.byReboot)), to: id)
            } else {
                send(.ended(loss(of: record, LostContainer.whileStopped)), to: id)
            }
        }
    }

    /// Finds the outcome of a start that the former daemon did not see.
    private func adoptStart(of record: ContainerRecord, _ status: OCIRuntime.Status?) async {
        let id = record.id
        if let status, status.status == "running", let pid = status.pid, let process = ProcessIdentity(pid: pid) {
            let monitorText = (try? Files.readText(paths(id).monitorPidFile, limit: 64))?.trimmed
            let monitor = monitorText.flatMap { Int32($0) }.flatMap { ProcessIdentity(pid: $0) }
            return send(.started(.init(startedAt: time.wall, process: process, monitor: monitor)), to: id)
        }
        // If the runtime does not know the container, the exit file is that of the run before.
        if let status, status.status != "created", let code = exits.code(of: id) {
            return send(.ended(exit(of: record, code: code)), to: id)
        }
        try? await runtimes.maker(of: id).delete(id, force: true)
        unlink(paths(id).exitFile)
        await containerVolumes.unmountAfterRun(of: record.specification)
        send(.startWasInterrupted, to: id)
        if table[id]?.state == .created { await remount(record) }
    }

    /// Mounts the root of a created container again. A reboot keeps the records and drops the mounts.
    private func remount(_ record: ContainerRecord) async {
        do {
            guard try !Mounts.below(directories.containers).contains(paths(record.id).root) else { return }
            let bundle = try await bundle(record.specification, images.image(named: record.image.description))
            try await roots.mount(bundle, withFiles: !record.isStandalone)
        } catch {
            let reason = "its root file system could not be mounted after a restart: \(error)"
            send(.ended(exit(of: record, code: 128, error: reason)), to: record.id)
        }
    }

    /// Removes what has no record: bundles, mounts, exit files, links. Only in this node's own folders.
    private func sweep() async throws {
        for name in try Files.list(directories.containers) where table[name] == nil {
            log.warning("removing files of a container without a record", ["container": name])
            do {
                try await clear(name)
            } catch {
                log.warning(
                    "cannot remove files of a container", ["container": name, "error": String(describing: error)])
            }
        }
        for name in try Files.list(directories.files) where table[name].map({ $0.state == .exited }) ?? true {
            try ContainerFiles(path: "\(directories.files)/\(name)").remove()
        }
        for name in try Files.list(directories.exits) where table[name] == nil {
            unlink("\(directories.exits)/\(name)")
        }
        for name in try Files.list(directories.sockets) where table[name] == nil {
            unlink("\(directories.sockets)/\(name)")
        }
        for name in try Files.list(directories.persist) where table[name] == nil {
            try removeTree("\(directories.persist)/\(name)")
        }
    }
}
