import DockerAPI
import Engine
import Model
import Platform
import Volumes

extension ContainerSpecification {
    /// The container of a task on this node.
    init(_ task: ClusterTask, _ spec: ContainerSpec, nodeID: String, network: ContainerNetwork) {
        self.init(
            id: Worker.containerID(task.id), name: task.containerName, image: spec.image, network: network)
        labels = TaskLabels.all(of: task, nodeID: nodeID)
        entrypoint = spec.command ?? []
        if spec.labels?[ContainerSpec.noEntrypointLabel] != nil { ignoresImageEntrypoint = true }
        command = spec.args ?? []
        environment = spec.env ?? []
        workingDirectory = spec.dir
        user = spec.user
        groups = spec.groups ?? []
        hasTerminal = spec.tty ?? false
        isStdinOpen = spec.openStdin ?? false
        if task.labels?[Label.command.name] != nil { closesStdinAfterFirst = true }
        stopSignal = spec.stopSignal
        if let grace = spec.stopGracePeriod { stopGrace = .nanoseconds(max(0, grace)) }
        healthCheck = spec.healthcheck
        checksHealthEarly = true
        startLimit = task.startLimit
        hostname = spec.hostname ?? (task.followsCompose && network.namespacePath == nil ? HostName.current : nil)
        if hostname == nil, spec.options.utsMode != "host" {
            (hostname, alias) = (task.data?.hostname, task.containerAlias)
        }
        hosts = spec.hosts ?? []
        isRootReadOnly = spec.readOnly ?? false
        // The task's limit names the sources before their placeholders are filled in.
        mounts = zip(spec.mounts ?? [], task.spec.containerSpec?.mounts ?? []).map { expanded, written in
            var mount = ContainerMount(expanded, use: VolumeUse(written, of: task))
            if task.data?.createdMounts?.contains(written.target) == true { mount.createsSource = true }
            if written.type == .tmpfs { mount.tmpfsOptions = spec.tmpfsOptions(at: written.target) }
            mount.copiedFrom = task.data?.copies?[written.target]
            if task.data?.requiredCopies?.contains(written.target) == true { mount.requiresCopy = true }
            // The copy needs an empty volume.
            if mount.copiedFrom != nil {
                mount.volume?.skipsImageContent = true
                mount.volume?.seed?.image = nil
            }
            return mount
        }
        database = DatabaseRules(task)
        imageVolumeUse = VolumeUse(nil, of: task)
        volumeOwner = task.passesAnonymousVolumes ? task.slotName : nil
        // Any team can use the name of a stack.
        usersOwner =
            task.labels?[StackLabel.name].map { "stack \($0) \(task.volumeLimit?.team.description ?? "")" }
            ?? task.serviceID
        files = spec.files.map(ContainerFile.init)
        // The service's own variables come last, and override these.
        environment.insert(contentsOf: task.slotVariables, at: 0)
        if task.spec.identityAudience != nil {
            var token = ContainerFile(
                contentID: Label.identity.name, name: "the identity token", path: TaskIdentity.path)
            token.isRenewable = true
            files.append(token)
            environment.insert("\(TaskIdentity.variable)=\(TaskIdentity.path)", at: 0)
        }
        if let resources = task.spec.resources?.limits {
            limits = ContainerLimits(
                nanoCPUs: resources.nanoCPUs, memoryBytes: resources.memoryBytes, processes: resources.pids)
        }
        reservedMemory = task.spec.resources?.reservations?.memoryBytes
        priority = task.labels?[Label.priority.name].flatMap { Int($0) }
        resourceLimits = (spec.ulimits ?? []).map { ResourceLimit(name: $0.name, soft: $0.soft, hard: $0.hard) }
        raisesOpenFileLimit = true
        sysctls = spec.sysctls ?? [:]
        addedCapabilities = spec.capabilityAdd ?? []
        droppedCapabilities = spec.capabilityDrop ?? []
        if spec.options != HostOptions() { options = spec.options }
        logDriver = task.spec.logDriver?.name
        logOptions = task.spec.logDriver?.options
        CSIContainers.adapt(&self, of: task)
    }
}

extension ContainerMount {
    fileprivate init(_ mount: Mount, use: VolumeUse) {
        self.init(
            type: (mount.type ?? .volume).rawValue, source: mount.source.flatMap { $0.isEmpty ? nil : $0 },
            target: mount.target, isReadOnly: mount.readOnly ?? false, sizeBytes: mount.tmpfsOptions?.sizeBytes,
            mode: mount.tmpfsOptions?.mode)
        origin = .mount
        if let options = mount.bindOptions {
            propagation = options.propagation.flatMap { $0.isEmpty ? nil : $0 }
            isNonRecursive = options.nonRecursive
            createsSource = options.createMountpoint
            keepsSubmountsWritable = options.readOnlyNonRecursive
            mustBeReadOnlyBelow = options.readOnlyForceRecursive
        }
        if mount.type ?? .volume == .volume { volume = use }
        image = mount.imageOptions?.subpath.map(ImageUse.init)
    }
}

extension VolumeUse {
    /// - Parameter mount: nil for the volumes that the image declares.
    fileprivate init(_ mount: Mount?, of task: ClusterTask) {
        self.init()
        let (options, inherited) = (mount?.volumeOptions, task.labels(ofNewVolume: mount))
        driver = options?.driverConfig?.name.flatMap { $0.isEmpty ? nil : $0 }
        driverOptions = options?.driverConfig?.options
        labels = inherited.isEmpty ? nil : inherited
        team = task.team(mounting: mount)
        skipsImageContent = options?.noCopy
        seed = options?.seed
        subpath = options?.subpath.flatMap { $0.isEmpty ? nil : $0 }
    }
}

extension ContainerFile {
    /// A config may be a script; a secret is data.
    fileprivate init(_ reference: FileReference) {
        let number = { (text: String?) in text.flatMap { UInt32($0) } ?? 0 }
        self.init(
            contentID: reference.id ?? "", name: reference.name ?? "a file", path: reference.path,
            userID: number(reference.file?.uid), groupID: number(reference.file?.gid),
            mode: reference.file?.mode ?? 0o444, mayExecute: reference.secretID == nil)
        variable = reference.file?.variable
    }
}
