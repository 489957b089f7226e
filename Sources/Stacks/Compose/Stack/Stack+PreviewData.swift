import Model
import Platform

/// The further isolation of a preview that has a copy of real data. The managers check it in `PreviewRules`.
extension Stack {
    /// Leaves out the jobs that have a schedule, and the members of their groups.
    mutating func removeScheduledJobs() {
        let jobs = services.filter { $0.spec.labels?[Label.schedule.name] != nil }
        let names = Set(jobs.flatMap { [$0.key, $0.name] })
        let keys = Set(services.filter { names.contains($0.spec.group?.service ?? $0.key) }.map(\.key))
        services.removeAll { keys.contains($0.key) }
        for index in services.indices { for key in keys { services[index].dependencies[key] = nil } }
        notices += jobs.map {
            Notice("a preview with data runs no scheduled job", subject: "service \($0.key)", at: $0.place)
        }
    }

    /// Makes all networks internal, and keeps the data out of log servers and backups.
    mutating func closeWaysOut() {
        for index in networks.indices { networks[index].isInternal = true }
        for index in services.indices {
            services[index].spec.taskTemplate.logDriver = nil
            services[index].spec.labels?[Label.backup.name] = "false"
            // A member of a group has the networks of its main service.
            if services[index].spec.group == nil { services[index].spec.taskTemplate.containerSpec?.useOwnResolver() }
        }
    }
}
