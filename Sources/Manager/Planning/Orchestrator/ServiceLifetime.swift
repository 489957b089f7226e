import Model
import Platform
import Store

/// Plans the services that are stopped or run a one-time command.
enum ServiceLifetime {
    enum Limits {
        /// The client of a one-time command has this long to start its prepared task, and to read the result after its end.
        static let client: Duration = .seconds(60)
        /// How long a held task may take to find a node and get its image.
        static let preparation: Duration = .seconds(3_600)
    }

    /// Takes the tasks of a stopped service away. Those that have ended stay, so that finished work is not repeated at the start.
    static func stop(_ service: Service, _ draft: inout Draft) {
        for task in draft.snapshot.tasks(ofService: service.id)
        where task.desiredState <= .running && !task.status.state.isTerminal {
            draft.desire(.remove, of: task)
        }
    }

    /// Ends the attempts of a one-time service that a rollback has restored.
    ///
    /// A task that has started and is meant to exit may finish, because a migration that is cut off can corrupt its data.
    static func windDown(_ service: Service, _ draft: inout Draft) {
        for task in draft.snapshot.tasks(ofService: service.id)
        where task.desiredState <= .running && !task.status.state.isTerminal && task.runsBeside != true {
            let exits = service.spec.isJob || !task.spec.wantsRestart(after: .complete)
            if !exits || task.status.state < .starting { draft.desire(.remove, of: task) }
        }
        // It records the end of the run, and begins those that users request.
        if service.spec.isJob { JobOrchestrator.plan(service, &draft) }
    }

    /// Removes the service of a one-time command whose client has gone.
    static func removeIfAbandoned(_ id: String, _ draft: inout Draft) {
        guard let service = draft.snapshot.get(Service.self, id), service.spec.isOneTimeCommand else { return }
        let tasks = draft.snapshot.tasks(ofService: id)
        let waitsForClient = tasks.allSatisfy {
            $0.status.state.isTerminal || (service.spec.isHeld && $0.status.state == .ready)
        }
        var end = service.spec.isHeld ? service.createdAt + Limits.preparation : nil
        if waitsForClient, let last = tasks.map(\.updatedAt).max() { end = last + Limits.client }
        guard let end else { return }
        if end > draft.now { draft.wake(id, at: end) } else { draft.delete(service: service) }
    }
}

extension ServiceSpec {
    /// Whether its task is prepared but not started.
    var isHeld: Bool { labels?[Label.command.name] == LifetimeLabel.held }
}
