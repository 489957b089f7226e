/// The labels in which Martlet keeps its own records on services, and the labels of other objects.
extension Label {
    package static let stack: Label = .init(
        StackLabel.name, .parsed, [.namesObject, .claims], .kept, "the service's stack")
    package static let stackImage: Label = .init(StackLabel.image, .parsed, [], .kept, "the image in the file")
    package static let compose: Label = .init(
        "com.docker.compose.*", .parsed, [], .only([.preview, .command]), "Docker Compose's labels")
    package static let stackNotes: Label = .init(
        "martlet.stack.*", .parsed, [], .only([.preview, .command]), "the records of deployments")
    package static let stackOptions: Label = .init(
        "martlet.stack.option.*", .parsed, [], .kept,
        "on containers: Compose settings for which Swarm's services have no field")
    package static let built: Label = .init("martlet.stack.built", .parsed, [], .kept, "the stack builds the image")
    package static let stagingBuild: Label = .init(
        "martlet.stack.staging-build", .parsed, [], .only([.preview, .command]),
        "the variables with which a staging stack built the image. It stays after the promotion")
    package static let sources: Label = .init(
        "martlet.stack.sources", .parsed, [], .only([.preview, .command]),
        "the fingerprint of the sources from which the image was last built")
    package static let platform: Label = .init(
        "martlet.stack.platform", .parsed, [], .only([.preview, .command]),
        "the `platform` in the file. Platforms without it come from `docker stack deploy`")
    package static let replicas: Label = .init(
        "martlet.stack.replicas", .parsed, [], .only([.preview, .command]),
        "the number of replicas in the file. `docker stack deploy` does not set it")
    package static let updatedImage: Label = .init(
        "martlet.stack.updated-image", .parsed, [], .only([.preview, .command]),
        "the image that an automatic update has put in place of the one in the files")
    package static let containerName: Label = .init(
        "martlet.stack.container-name", .parsed, [], .only([.command]), "its `container_name`")
    package static let linked: Label = .init(
        "martlet.stack.linked", .parsed, [], .only([.preview, .command]),
        "it has a `container_name`, and another service names it under `links`")
    package static let dependsOn: Label = .init(
        "martlet.stack.depends-on", .parsed, [], .only([.preview, .command]),
        "its direct and indirect `depends_on`, as in the file and separated by commas")
    package static let openPorts: Label = .init(
        "martlet.stack.open-ports", .parsed, [], .dropped,
        "the container ports of databases that the file publishes on `0.0.0.0`, separated by commas")
    package static let connections: Label = .init(
        "martlet.stack.connections", .parsed, [], .only([.preview, .command]),
        "its variables from `app connect`, as `PROVIDER:VARIABLE` and separated by commas")
    package static let volumeGroup: Label = .init(
        "martlet.stack.volume-group", .parsed, [.namesObject], .only([.command]),
        "the volumes and directories that must be on one node with its own, separated by commas")
    package static let volumeConstraints: Label = .init(
        "martlet.stack.volume-constraints", .parsed, [.namesObject], .only([.command]),
        "the constraints of all services of that group, one on each line")
    package static let copyOf: Label = .init(
        "martlet.stack.copy-of", .parsed, [], .only([.preview, .command]), "the service of which it is a restored copy")
    package static let previewHosts: Label = .init(
        "martlet.stack.preview-hosts", .parsed, [], .only([.preview, .command]),
        "the host in the branch for each of a preview's hosts: `pr.example=shop.example,...`")
    package static let planned: Label = .init(
        "martlet.stack.planned", .parsed, [], .only([.preview, .command]),
        "on containers in plans: it stands for omitted settings that replace the tasks")
    package static let preStart: Label = .init(
        "martlet.pre-start", .parsed, [], .only([.preview]),
        "on containers: it changes with `pre_start`, so that the steps run again")

    package static let backupReminder: Label = .init(
        "martlet.backup.reminder", on: .cluster, "`false` turns off the alert about data without backups")
    package static let site: Label = .init("martlet.site", on: .node, "divides one network into several sites")
    package static let ssh: Label = .init(
        "martlet.ssh", on: .node, "`USER@HOST[:PORT]`, set by `cluster create` and `node add`")
    package static let availabilityAfterReboot: Label = .init(
        "martlet.availability-after-reboot", on: .node,
        "its availability before `node reboot`. Removed when the drain ends")
    package static let drainStopsAll: Label = .init(
        "martlet.drain.stop-all", on: .node,
        "`true`: a drain also stops tasks that are bound to its volumes. Removed when the drain ends")
    package static let versionOf: Label = .init(
        "martlet.version-of", on: .file, "the name of which `secret update` made it a version")
    package static let version: Label = .init("martlet.version", on: .file, "the number of that version")
    package static let stackFile: Label = .init("martlet.stack.file", on: .file, "its name in the Compose file")
    package static let fileDigest: Label = .init(
        "martlet.stack.digest", on: .file, "shows whether the content is the same, if it has a `name` of its own")
    package static let projectPath: Label = .init(
        "martlet.stack.path", on: .volume, "the project's path that it stands for, such as `./data`")
    package static let outdated: Label = .init(
        "martlet.stack.outdated", on: .volume,
        "it lacks newer files: `SLOT:PATH` on an anonymous volume whose image has them. On a seeded volume, the path of a file that both the project and a task have changed, or a mark for all files"
    )
    package static let drill: Label = .init("martlet.drill", on: .volume, "the ID of the drill that restored it")
    package static let volumeNotes: Label = .init("martlet.volume.*", on: .volume, "only the node may set these")
    package static let volumeOwner: Label = .init(
        "martlet.volume.owner", on: .volume, "the owner of an anonymous volume")
    package static let volumeTarget: Label = .init("martlet.volume.target", on: .volume, "its path in the container")
    package static let setAside: Label = .init("martlet.volume.set-aside", on: .volume, "it was given another name")
    package static let unfinishedClone: Label = .init(
        "martlet.volume.unfinished-clone", on: .volume,
        "a clone that is not complete. A label is written with the volume's first index")
    package static let volumeFilled: Label = .init(
        "martlet.volume.filled", on: .volume, "the digest of the files that it was filled with")
    package static let volumeCompared: Label = .init(
        "martlet.volume.compared", on: .volume,
        "`IMAGE DIGEST`: the last image that was compared with it, and the digest of that image's files at its path")
    package static let volumeRenewal: Label = .init(
        "martlet.volume.renewal", on: .volume,
        "`REQUEST ARRIVAL`: the last `--renew-anon-volumes` that it has seen, and how it had arrived on the node then")
    package static let volumePrevious: Label = .init(
        "martlet.volume.previous", on: .volume,
        "`REQUEST VOLUME INODE FILLED`: the last renewal, the volume and directory with the data from before it, and `filled` for that data"
    )
}
