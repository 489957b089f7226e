package import APIClient
package import Compose
import HTTP
import Model
import Platform

/// Finds the volumes of a stack that lack newer files of its images or of its project. Only nodes see the files, and
/// report them by `Label.outdated`.
package enum OutdatedVolumes {
    /// Empty if the caller has no permission to list volumes and tasks.
    ///
    /// - Parameter renews: whether the anonymous volumes are about to be renewed.
    package static func omissions(of stack: Stack, renews: Bool = false, _ engine: EngineClient) async -> [Omission] {
        let all = (try? await engine.fetch([VolumeSummary].self, ["cluster", "volumes"])) ?? []
        let volumes = all.filter { $0.labels?[Label.outdated.name] != nil }
        guard !volumes.isEmpty else { return [] }
        let filters = EngineClient.filters(["label": ["\(Stack.nameLabel)=\(stack.name)"]])
        let tasks = (try? await engine.fetch([ClusterTask].self, ["tasks"], query: [filters])) ?? []
        return omissions(of: stack, among: volumes, tasks: renews ? [] : tasks)
    }

    /// - Parameter tasks: an anonymous volume counts only while one of them runs on it.
    static func omissions(of stack: Stack, among volumes: [VolumeSummary], tasks: [ClusterTask]) -> [Omission] {
        let mounts = stack.services.flatMap { $0.spec.taskTemplate.containerSpec?.mounts ?? [] }
        return volumes.compactMap { volume in
            guard let value = volume.labels?[Label.outdated.name] else { return nil }
            if let options = mounts.first(where: { $0.volumeName == volume.name })?.volumeOptions,
                let path = options.labels?[Label.projectPath.name]
            {
                guard !stack.hasDatabase(in: volume.name) else { return nil }
                guard value == VolumeLabel.wholeSeed else {
                    return conflict(in: options.seed?.file == nil ? "\(path)/\(value)" : path, of: stack.name)
                }
                return options.seed?.updates == true ? nil : .changedFiles(at: path, volume: volume.name)
            }
            let (slot, target) = value.cut(byte: ":")
            let task = tasks.first { $0.slotName == slot && $0.nodeID == volume.nodeID && $0.desiredState <= .running }
            guard let target, let service = stack.services.first(where: { $0.name == task?.serviceName }) else {
                return nil
            }
            return Omission(
                "an anonymous volume of \(service.name) hides the image's files at \(target) with those of another image",
                remedy:
                    "If it has no data, run 'clusterctl stack restart --renew-anon-volumes \(stack.name) \(service.key)', "
                    + "or deploy with that option. If it has, mount a named volume there")
        }
    }

    private static func conflict(in path: String, of stack: String) -> Omission {
        Omission(
            "\(path) has changed in the project, and its volume keeps the version that a task has written",
            remedy: "Copy one version over the other, then deploy and run 'clusterctl stack restart \(stack)'")
    }
}

extension Omission {
    /// For a writable directory of the project whose volume has another version of its files.
    package static func changedFiles(at path: String, volume: String) -> Omission {
        Omission(
            "changes of \(path) are not copied to the volume \(volume)",
            remedy: updateAdvice(for: path)
                + ". Files that tasks have written stay. If no service writes there, add :ro")
    }

    /// How to send a path again. A push has no options, so it needs the setting.
    package static func updateAdvice(for path: String) -> String {
        "Run 'clusterctl stack deploy' with --update-files \(path), or list the path under x-martlet.update_files"
    }
}
