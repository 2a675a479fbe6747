//! The `midships-console` binary: serves the console or local install forms, or prints the `OpenAPI` document.

use std::io::Write;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, CommandFactory, Parser, Subcommand};
use midships_console::charts::Catalogue;
use midships_console::cluster::KubernetesConnection;
use midships_console::configuration::Configuration;
use midships_console::fleet::FleetConfiguration;
use midships_console::server::{self, SharedState};
use midships_console::{certificate, local_form, offerings, policies};
use tokio::signal::unix::{SignalKind, signal};

#[cfg(panic = "abort")]
compile_error!(
    "midships-console must outlive a panic in one request; build it without `--profile tools`"
);

/// Web console and HTTP API for midships releases. Requests use the caller's own RBAC permissions.
#[derive(Debug, Parser)]
#[command(name = "midships-console", version, arg_required_else_help = true)]
struct Arguments {
    #[command(subcommand)]
    action: ConsoleCommand,
}

#[derive(Debug, Subcommand)]
enum ConsoleCommand {
    /// Serve the web console and its API.
    Serve(ServeArguments),
    /// Serve install forms on this machine, without a cluster.
    Form(FormArguments),
    /// Print the `OpenAPI` document.
    #[command(about = "Print the OpenAPI document")]
    Describe,
    /// Print a shell completion script.
    Completions {
        /// Shell to generate the script for
        shell: clap_complete::Shell,
    },
}

#[derive(Args, Debug)]
struct ServeArguments {
    /// Address to listen on. The default accepts IPv4 and, where available, IPv6
    #[arg(long, value_name = "HOST:PORT", default_value = "[::]:8080")]
    listen: SocketAddr,
    /// JSON configuration file; omit it to use the defaults
    #[arg(long, value_name = "FILE")]
    configuration: Option<PathBuf>,
    /// JSON file with other Kubernetes clusters to show; omit it for one cluster
    #[arg(long, value_name = "FILE")]
    fleet: Option<PathBuf>,
    /// Directory of post-render policies, one NAME.yaml per policy
    #[arg(long, value_name = "DIRECTORY")]
    policies: Option<PathBuf>,
    /// Directory of offerings to show forms for, one NAME.yaml per offering
    #[arg(long, value_name = "DIRECTORY")]
    offerings: Option<PathBuf>,
    /// Directory with tls.crt and tls.key for HTTPS; omit it to serve plain HTTP
    #[arg(long, value_name = "DIRECTORY")]
    tls: Option<PathBuf>,
    /// Kubernetes API server URL; defaults to the in-cluster address
    #[arg(long, value_name = "URL")]
    api_server: Option<String>,
    /// CA certificate file for the Kubernetes API server
    #[arg(
        long,
        value_name = "FILE",
        default_value = "/etc/midships-cluster/ca.crt"
    )]
    api_server_ca: PathBuf,
}

#[derive(Args, Debug)]
struct FormArguments {
    /// Built-in chart to open; omit it to choose in the browser
    #[arg(long, value_name = "NAME", group = "target")]
    chart: Option<String>,
    /// Offering file to open
    #[arg(long, value_name = "FILE", group = "target")]
    offering: Option<PathBuf>,
    /// Port to listen on at 127.0.0.1; 0 selects a free port
    #[arg(long, default_value_t = 0)]
    port: u16,
}

/// The in-cluster address of the API server, from the environment variables that Kubernetes sets in every pod.
fn address_in_a_pod() -> String {
    let variable = |name: &str| std::env::var(name).unwrap_or_default();
    let (host, port) = (
        variable("KUBERNETES_SERVICE_HOST"),
        variable("KUBERNETES_SERVICE_PORT"),
    );
    // In a URL, an IPv6 address needs brackets.
    if host.contains(':') {
        format!("https://[{host}]:{port}")
    } else {
        format!("https://{host}:{port}")
    }
}

fn serve(options: ServeArguments) -> Result<(), String> {
    let told = |error: &dyn std::fmt::Display| error.to_string();
    let configuration = match &options.configuration {
        Some(path) => Configuration::read(path).map_err(|error| told(&error))?,
        None => Configuration::default(),
    };
    let policies = match &options.policies {
        Some(path) => policies::read(path).map_err(|error| told(&error))?,
        None => policies::Policies::new(),
    };
    let offerings = match &options.offerings {
        Some(path) => offerings::read(path).map_err(|error| told(&error))?,
        None => Vec::new(),
    };
    let tls = options.tls.as_deref().map(certificate::configuration);
    let tls = tls.transpose().map_err(|error| told(&error))?;
    let catalogue = Catalogue::new(offerings).map_err(|error| told(&error))?;
    let address = options.api_server.unwrap_or_else(address_in_a_pod);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| told(&error))?;
    runtime.block_on(async {
        let cluster = KubernetesConnection::new(&address, &options.api_server_ca)
            .map_err(|error| told(&error))?;
        let mut shared = SharedState::new(cluster, configuration, catalogue, policies)?;
        if let Some(path) = &options.fleet {
            shared = shared.with_fleet(&FleetConfiguration::read(path)?)?;
        }
        let mut terminated = signal(SignalKind::terminate()).map_err(|error| told(&error))?;
        let stop = async move {
            tokio::select! {
                _ = terminated.recv() => {}
                // If the signal handler cannot be installed, stop as well.
                _ = tokio::signal::ctrl_c() => {}
            }
        };
        print_error(&format!("listening on {}", options.listen));
        let served = server::serve(options.listen, tls, shared, stop).await;
        served.map_err(|error| format!("--listen {}: {error}", options.listen))
    })
}

fn form(options: FormArguments) -> Result<(), String> {
    let offering = options
        .offering
        .as_deref()
        .map(offerings::read_file)
        .transpose()?;
    let chart = offering
        .as_ref()
        .map(|offering| offering.name().to_owned())
        .or(options.chart);
    let catalogue = Catalogue::new(Vec::from_iter(offering)).map_err(|error| error.to_string())?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| error.to_string())?;
    let ready = |url: &str| {
        print_error("Open this address in a browser. Press Ctrl+C to stop.");
        if let Err(error) = print(format!("{url}\n").as_bytes()) {
            print_error(&error);
        }
    };
    runtime.block_on(local_form::serve(
        catalogue,
        chart.as_deref(),
        options.port,
        ready,
    ))
}

fn print_error(text: &str) {
    // Standard error may be closed, and there is nowhere else to report that.
    let _ = writeln!(std::io::stderr(), "{text}");
}

fn print(text: &[u8]) -> Result<(), String> {
    match std::io::stdout().write_all(text) {
        // A reader such as `head` may close the pipe early.
        Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
            Err(format!("cannot write to standard output: {error}"))
        }
        _ => Ok(()),
    }
}

fn main() -> ExitCode {
    #[cfg(static_glibc)]
    midships_resolver::skip_modules();
    let done = match Arguments::parse().action {
        ConsoleCommand::Serve(options) => serve(options),
        ConsoleCommand::Form(options) => form(options),
        ConsoleCommand::Describe => server::description()
            .map_err(|error| error.to_string())
            .and_then(|text| print(&text)),
        ConsoleCommand::Completions { shell } => {
            // Buffered because `generate` panics on a closed pipe.
            let mut script = Vec::new();
            clap_complete::generate(
                shell,
                &mut Arguments::command(),
                "midships-console",
                &mut script,
            );
            // Fix the Bash script: `clap_complete` spells the hyphen in the program's name in two different ways, so the
            // script's `case` labels would never match.
            let script = String::from_utf8_lossy(&script)
                .replace("midships__subcmd__console", "midships__console");
            print(script.as_bytes())
        }
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            print_error(&format!("midships-console: {why}"));
            ExitCode::FAILURE
        }
    }
}
