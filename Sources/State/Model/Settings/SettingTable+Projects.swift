/// The settings of projects, builds and stacks.
extension SettingTable {
    /// The keys of a Compose file, without the names that users choose. A key stands for those below it that have no row.
    package static let composeKeys = SettingTable([
        """
        version name models x-martlet.failure_action x-martlet.ignore_unsupported services.attach services.container_name
        services.credential_spec services.depends_on services.develop services.expose services.isolation
        services.models services.platform services.profiles services.provider services.pull_policy
        services.pull_refresh_after services.restart services.mac_address services.deploy.endpoint_mode
        services.deploy.placement services.deploy.restart_policy services.deploy.rollback_config
        services.deploy.update_config services.blkio_config services.cpu_count services.cpu_percent
        services.cpu_period services.cpu_quota services.cpu_shares services.cpus services.cpuset
        services.mem_limit services.mem_reservation services.mem_swappiness services.memswap_limit
        services.pids_limit services.shm_size x-martlet.timeout x-martlet.update_files
        """: .harmless,
        """
        services.command services.entrypoint services.environment services.healthcheck services.hostname
        services.domainname services.init services.stdin_open services.stop_grace_period services.stop_signal
        services.tty services.user services.working_dir services.cap_drop services.dns services.dns_opt
        services.dns_search services.extra_hosts services.group_add services.read_only services.sysctls
        services.tmpfs services.ulimits
        """: .init(.runsCommand),
        "x-martlet.save_data": .init(.claims, preview: .drop),
        // These read files and variables where the project is loaded. A push can read only its own.
        """
        include secrets.file configs.file secrets.environment configs.environment services.env_file
        services.extends services.label_file
        """: .init(.namesObject),
        "services.post_start services.pre_stop services.pre_start": .init(.runsCommand, .reachesNode),
        """
        services.annotations services.logging services.runtime services.cap_add services.cgroup
        services.cgroup_parent services.cpu_rt_period services.cpu_rt_runtime services.gpus
        services.oom_kill_disable services.oom_score_adj services.security_opt services.userns_mode
        """: .init(.reachesNode),
        """
        services.privileged services.devices services.device_cgroup_rules services.ipc services.pid services.uts
        services.storage_opt services.use_api_socket
        """: .init(.reachesNode, .namesObject, preview: .refuse),
        """
        services.volumes services.volumes_from services.network_mode services.networks
        """: .init(.reachesNode, .namesObject, preview: .adapt),
        """
        services.image services.secrets services.configs services.links services.external_links
        """: .init(.namesObject, preview: .adapt),
        "services.ports services.scale services.deploy.mode services.deploy.replicas": .init(.claims, preview: .adapt),
        "services.deploy.resources": .init(.reachesNode, .claims),
        // See `Label`.
        """
        services.labels services.deploy.labels
        """: .init(.runsCommand, .reachesNode, .namesObject, .claims, preview: .adapt),
        """
        services.build.args services.build.context services.build.dockerfile services.build.dockerfile_inline
        services.build.extra_hosts services.build.labels services.build.no_cache services.build.no_cache_filter
        services.build.platforms services.build.provenance services.build.pull services.build.sbom
        services.build.shm_size services.build.target services.build.ulimits services.build.isolation
        """: .init(.runsCommand),
        """
        services.build.additional_contexts services.build.cache_from services.build.cache_to services.build.ssh
        services.build.secrets
        """: .init(.namesObject),
        "services.build.entitlements services.build.privileged": .init(.reachesNode),
        "services.build.network": .init(.reachesNode, .namesObject, preview: .refuse),
        "services.build.tags": .init(.claims, preview: .drop),
        """
        networks.enable_ipv4 networks.enable_ipv6 networks.internal secrets.content secrets.driver
        secrets.driver_opts secrets.labels configs.content configs.driver configs.driver_opts configs.labels
        """: .harmless,
        """
        networks.attachable networks.driver networks.driver_opts networks.labels volumes.labels
        """: .init(preview: .drop),
        "networks.ipam": .init(.claims, preview: .drop),
        "volumes.driver volumes.driver_opts": .init(.reachesNode, preview: .drop),
        "secrets.template_driver configs.template_driver": .init(.namesObject),
        "networks.external networks.name volumes.external volumes.name": .init(.namesObject, .claims, preview: .adapt),
        "secrets.external configs.external": .init(.namesObject, preview: .drop),
        "secrets.name configs.name": .init(.namesObject, .claims, preview: .refuse),
    ])

    /// The parameters of `POST /build`, and the options of BuildKit's frontend. Every build runs commands.
    package static let buildOptions = SettingTable([
        """
        dockerfile filename dockerfilekey target buildargs build-arg labels label nocache no-cache pull
        image-resolve-mode q platform extrahosts add-hosts ulimits ulimit memory memswap cpushares cpuperiod
        cpuquota cpusetcpus cpusetmems shmsize shm-size vcs local-sessionid sharedkey input-metadata
        """: .harmless,
        "remote context cachefrom cache-from": .init(.namesObject),
        "t": .init(.claims, preview: .adapt),
        "networkmode force-network-mode": .init(.reachesNode, .namesObject, preview: .refuse),
        // No build can have them.
        "squash securityopt attest requestid": .init(preview: .refuse),
    ])

    /// The members of `StackSettings`, by `memberNames`.
    package static let stackSettings = SettingTable([
        "StackSettings.version StackSettings.createdAt StackSettings.updatedAt StackSettings.claimant StackSettings.owner":
            .harmless,
        "StackSettings.keptForVolumes StackSettings.grantedNetworks": .harmless,
        "StackSettings.id StackSettings.preview StackSettings.staging": .init(.claims, preview: .adapt),
        "StackSettings.labels": .init(.claims),
        "StackSettings.variables": .init(.runsCommand, preview: .drop),
        "StackSettings.previewVariables StackSettings.folder": .init(.runsCommand),
        "StackSettings.logins StackSettings.previewOptions": .init(.namesObject),
        "StackSettings.branch StackSettings.previewSeconds StackSettings.imageWebhookSecret": .init(preview: .drop),
        "StackSettings.upstream": .init(.runsCommand, .reachesNode, preview: .drop),
    ])
}
